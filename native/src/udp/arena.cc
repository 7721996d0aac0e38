#include "arena.h"

#include <cerrno>

namespace chorale {

namespace {

constexpr uint32_t kMaxSlots = 1u << 20;
constexpr uint32_t kMaxLargeSlots = 1u << 14;

}  // namespace

Napi::ArrayBuffer SharedArrays::AddBuffer(Napi::Env env, size_t bytes) {
  const auto mapping = Mapping::Create(bytes);
  if (!mapping) throw SystemError(env, ENOMEM, "mmap", "of the shared arrays");
  mappings_.push_back(mapping);
  return Share(env, mapping);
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

/** The JavaScript side of an arena: `new Arena(slotBytes, slots, largeSlots)` has the properties of `FrameBuffers`. */
class ArenaObject : public Wrapped<ArenaObject> {
 public:
  explicit ArenaObject(const Napi::CallbackInfo& info) : Wrapped(info) {
    Napi::Env env = info.Env();
    const auto slotBytes = Argument<uint32_t>(info[0]);
    const auto slots = Argument<uint32_t>(info[1]);
    const auto largeSlots = Argument<uint32_t>(info[2]);
    if (slotBytes < 64 || slotBytes % 64 != 0 || slotBytes >= kLargeFrameBytes)
      throw Napi::RangeError::New(env, "slotBytes must be a multiple of 64, from 64 to below 65536.");
    if (slots < 1 || slots > kMaxSlots) throw Napi::RangeError::New(env, "slots must be 1 to 1048576.");
    if (largeSlots > kMaxLargeSlots) throw Napi::RangeError::New(env, "largeSlots must be 0 to 16384.");
    arena->slotBytes = slotBytes;
    arena->slots = slots;
    arena->largeSlots = largeSlots;
    arena->mapping = Mapping::Create(arena->FrameBytes());
    if (!arena->mapping) throw SystemError(env, errno, "mmap", "of the frame memory");
    Napi::Object self = info.This().As<Napi::Object>();
    self.Set("arena", Share(env, arena->mapping));
    arena->small = FreeStack(arena->shared.Add<int32_t>(self, "freeSmall", slots + 1), 0, slots);
    arena->large = FreeStack(arena->shared.Add<int32_t>(self, "freeLarge", largeSlots + 1), slots, largeSlots);
    arena->held = arena->shared.Add<uint8_t>(self, "held", slots + largeSlots);
    self.Set("slotBytes", slotBytes);
    self.Set("slots", slots);
    self.Set("largeSlots", largeSlots);
  }

  const std::shared_ptr<Arena> arena = std::make_shared<Arena>();
};

std::shared_ptr<Arena> ArenaArgument(Napi::Value value) { return ArenaObject::Of(value, "An Arena is required.").arena; }

static const Exports kArenaExports([](Napi::Object exports) { ArenaObject::ExportClass(exports, "Arena", {}); });

}  // namespace chorale
