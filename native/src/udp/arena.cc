#include "arena.h"

#include <cerrno>

namespace chorale {

namespace {

constexpr napi_type_tag kArenaTag = {0x6d1f3b0c5a8e4f27, 0x9c42e7d0b1a6583f};
constexpr uint32_t kMaxSlots = 1u << 20;
constexpr uint32_t kMaxLargeSlots = 1u << 14;

/** An ArrayBuffer that keeps the mapping alive. */
Napi::ArrayBuffer Share(Napi::Env env, const std::shared_ptr<Mapping>& mapping) {
  using Holder = std::shared_ptr<Mapping>;
  return Napi::ArrayBuffer::New(
      env, mapping->data(), mapping->bytes(), [](Napi::Env, void*, Holder* holder) { delete holder; },
      new Holder(mapping));
}

}  // namespace

Napi::ArrayBuffer SharedArrays::AddBuffer(Napi::Env env, size_t bytes) {
  const auto mapping = Mapping::Create(bytes);
  if (!mapping) throw SystemError(env, ENOMEM, "mmap", "of the shared arrays");
  mappings_.push_back(mapping);
  return Share(env, mapping);
}

void FreeStack::Attach(int32_t* entries, int32_t first, int32_t capacity) {
  entries_ = entries;
  first_ = first;
  capacity_ = capacity;
  for (int32_t i = 0; i < capacity; i++) entries_[i + 1] = first + capacity - 1 - i;
  entries_[0] = capacity;
}

int32_t FreeStack::count() const {
  const int32_t count = entries_[0];
  return count < 0 || count > capacity_ ? 0 : count;
}

int32_t FreeStack::Peek(int32_t depth) const {
  const int32_t frame = entries_[count() - depth];
  return frame < first_ || frame - first_ >= capacity_ ? -1 : frame;
}

int32_t FreeStack::Pop() {
  if (count() == 0) return -1;
  const int32_t frame = Peek(0);
  if (frame != -1) Drop(1);
  return frame;
}

void FreeStack::Push(int32_t frame) {
  const int32_t top = count();
  if (top == capacity_) return;
  entries_[top + 1] = frame;
  entries_[0] = top + 1;
}

uint8_t* Arena::Find(int32_t frame, uint32_t* room) const {
  if (frame < 0) return nullptr;
  const uint32_t number = static_cast<uint32_t>(frame);
  if (number < slots) {
    *room = slotBytes;
    return mapping->data() + static_cast<size_t>(number) * slotBytes;
  }
  if (number - slots >= largeSlots) return nullptr;
  *room = kLargeFrameBytes;
  return mapping->data() + static_cast<size_t>(slots) * slotBytes + static_cast<size_t>(number - slots) * kLargeFrameBytes;
}

void ArenaObject::Define(Napi::Env env, Napi::Object exports) {
  exports.Set("Arena", DefineClass(env, "Arena", {}));
}

ArenaObject::ArenaObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<ArenaObject>(info) {
  Napi::Env env = info.Env();
  if (info.Length() != 3 || !info[0].IsNumber() || !info[1].IsNumber() || !info[2].IsNumber())
    throw Napi::TypeError::New(env, "Arena(slotBytes, slots, largeSlots) takes three numbers.");
  const uint32_t slotBytes = info[0].As<Napi::Number>().Uint32Value();
  const uint32_t slots = info[1].As<Napi::Number>().Uint32Value();
  const uint32_t largeSlots = info[2].As<Napi::Number>().Uint32Value();
  if (slotBytes < 64 || slotBytes % 64 != 0 || slotBytes >= kLargeFrameBytes)
    throw Napi::RangeError::New(env, "slotBytes must be a multiple of 64, from 64 to below 65536.");
  if (slots < 1 || slots > kMaxSlots) throw Napi::RangeError::New(env, "slots must be 1 to 1048576.");
  if (largeSlots > kMaxLargeSlots) throw Napi::RangeError::New(env, "largeSlots must be 0 to 16384.");
  arena_ = std::make_shared<Arena>();
  arena_->slotBytes = slotBytes;
  arena_->slots = slots;
  arena_->largeSlots = largeSlots;
  arena_->mapping = Mapping::Create(arena_->FrameBytes());
  if (!arena_->mapping) throw SystemError(env, errno, "mmap", "of the frame memory");
  Napi::Object self = info.This().As<Napi::Object>();
  self.TypeTag(&kArenaTag);
  self.Set("arena", Share(env, arena_->mapping));
  arena_->small.Attach(arena_->shared.Add<int32_t>(self, "freeSmall", slots + 1), 0, slots);
  arena_->large.Attach(arena_->shared.Add<int32_t>(self, "freeLarge", largeSlots + 1), slots, largeSlots);
  arena_->held = arena_->shared.Add<uint8_t>(self, "held", slots + largeSlots);
  self.Set("slotBytes", Napi::Number::New(env, slotBytes));
  self.Set("slots", Napi::Number::New(env, slots));
  self.Set("largeSlots", Napi::Number::New(env, largeSlots));
}

std::shared_ptr<Arena> ArenaObject::From(Napi::Value value) {
  if (!value.IsObject() || !value.As<Napi::Object>().CheckTypeTag(&kArenaTag))
    throw Napi::TypeError::New(value.Env(), "An Arena is required.");
  return Unwrap(value.As<Napi::Object>())->arena_;
}

}  // namespace chorale
