#pragma once

#include <napi.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "../binding.h"
#include "../ipc/mapping.h"

namespace chorale {

/** Largest UDP payload; LARGE_FRAME_BYTES of core/totem/net/frame-memory.ts. */
constexpr uint32_t kLargeFrameBytes = 65536;

/** In Arena::held; HELD_RELEASED of core/totem/net/frame-memory.ts. */
constexpr uint8_t kReleased = 0x80;
constexpr uint8_t kMaxHolds = 0x7f;

/** Arrays that a native object shares with its JavaScript side. Each side keeps the memory alive. */
class SharedArrays {
 public:
  /** Memory that is filled with zeros and page-aligned. Throws. */
  Napi::ArrayBuffer AddBuffer(Napi::Env env, size_t bytes);

  /** The same as a typed array, which becomes a property of `self`. */
  template <typename T>
  T* Add(Napi::Object self, const char* name, size_t entries) {
    auto array = Napi::TypedArrayOf<T>::New(self.Env(), entries, AddBuffer(self.Env(), entries * sizeof(T)), 0);
    self.Set(name, array);
    return array.Data();
  }

 private:
  std::vector<std::shared_ptr<Mapping>> mappings_;
};

/** A stack of free frame numbers shared with JavaScript: entry 0 is the count. Nothing in it is trusted. */
class FreeStack {
 public:
  FreeStack() = default;
  FreeStack(int32_t* entries, int32_t first, int32_t capacity) : entries_(entries), first_(first), capacity_(capacity) {
    for (int32_t frame = first + capacity - 1; frame >= first; frame--) Push(frame);
  }
  /** The number of free frames; 0 if the count is corrupt. */
  int32_t count() const { return entries_[0] < 0 || entries_[0] > capacity_ ? 0 : entries_[0]; }
  /** The frame number `depth` entries below the top (0 is the top), or -1 if it does not belong to this stack. */
  int32_t Peek(int32_t depth) const {
    const int32_t frame = entries_[count() - depth];
    return frame < first_ || frame - first_ >= capacity_ ? -1 : frame;
  }
  void Drop(int32_t howMany) { entries_[0] = count() - howMany; }
  /** Takes the top frame, or -1. */
  int32_t Pop() {
    const int32_t frame = count() == 0 ? -1 : Peek(0);
    if (frame != -1) Drop(1);
    return frame;
  }
  void Push(int32_t frame) {
    const int32_t top = count();
    if (top == capacity_) return;
    entries_[top + 1] = frame;
    entries_[0] = top + 1;
  }

 private:
  int32_t* entries_ = nullptr;
  int32_t first_ = 0;
  int32_t capacity_ = 0;
};

/** Frame memory: small slots, then large ones, and the two free stacks. See core/totem/net/frame-memory.ts. */
class Arena {
 public:
  /** Returns a frame's bytes and sets `room` to its capacity; null if there is no such frame. */
  uint8_t* Find(int32_t frame, uint32_t* room) const;
  uint8_t* Find(int32_t frame) const {
    uint32_t room;
    return Find(frame, &room);
  }
  /** Takes a free frame of the smallest size that fits; -1 if there is none. */
  int32_t Take(size_t bytes) { return (bytes <= slotBytes ? small : large).Pop(); }
  /** A held frame is released by the last Drop(). */
  void Release(int32_t frame) {
    if (held[frame] != 0) held[frame] |= kReleased;
    else (IsLarge(frame) ? large : small).Push(frame);
  }
  /** Keeps a valid frame from being reused while an RDMA card reads it. Returns false if its hold count is at the maximum. */
  bool Hold(int32_t frame) {
    if ((held[frame] & kMaxHolds) == kMaxHolds) return false;
    held[frame]++;
    return true;
  }
  void Drop(int32_t frame) {
    if (--held[frame] != kReleased) return;
    held[frame] = 0;
    Release(frame);
  }
  bool IsLarge(int32_t frame) const { return frame >= static_cast<int32_t>(slots); }
  size_t FrameBytes() const {
    return static_cast<size_t>(slots) * slotBytes + static_cast<size_t>(largeSlots) * kLargeFrameBytes;
  }

  uint32_t slotBytes = 0;
  uint32_t slots = 0;
  uint32_t largeSlots = 0;
  FreeStack small;
  FreeStack large;
  /** For each frame: its hold count, and whether its owner has released it meanwhile. */
  uint8_t* held = nullptr;
  std::shared_ptr<Mapping> mapping;
  /** The memory of the stacks and of `held`. */
  SharedArrays shared;
};

/** The frame memory of an Arena. Throws a TypeError for any other value. */
std::shared_ptr<Arena> ArenaArgument(Napi::Value value);

}  // namespace chorale
