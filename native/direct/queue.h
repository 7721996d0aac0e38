#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace chorale::direct {

/** A FIFO ring buffer that keeps its memory, and so stops allocating once it has reached its peak size. */
template <typename T>
class Queue {
 public:
  bool empty() const { return count_ == 0; }
  size_t size() const { return count_; }
  T& front() { return places_[first_]; }
  const T& front() const { return places_[first_]; }

  void push(T value) {
    if (count_ == places_.size()) Grow();
    places_[(first_ + count_++) & (places_.size() - 1)] = std::move(value);
  }

  T pop() {
    T value = std::move(places_[first_]);
    first_ = (first_ + 1) & (places_.size() - 1);
    count_--;
    return value;
  }

 private:
  void Grow() {
    std::vector<T> more(places_.empty() ? 16 : 2 * places_.size());
    for (size_t i = 0; i < count_; i++) more[i] = std::move(places_[(first_ + i) & (places_.size() - 1)]);
    places_ = std::move(more);
    first_ = 0;
  }

  std::vector<T> places_;
  size_t first_ = 0;
  size_t count_ = 0;
};

}  // namespace chorale::direct
