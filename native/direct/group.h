#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "../src/udp/address.h"
#include "card_place.h"

namespace chorale::direct {

constexpr size_t kKey = 32;
constexpr size_t kAddressesMost = 8;

/** How packets are sealed. Of two programs the one that asks for more has its way. */
enum class Cipher : uint8_t { kNone, kAesGcm, kChaCha };

/** By the ring's own settings: `totem.crypto_cipher` and `totem.secauth`. */
Cipher CipherNamed(const std::string& cipher, const std::string& secauth);

/** Of a name that programs open, in bytes: its group's has the rest. */
constexpr size_t kNameMost = 112;
/** The process group of those who have opened a name. */
std::string GroupNamed(const std::string& name);

/** What a program tells the group of itself, each time that somebody has come. */
struct Announcement {
  /** Another one each time. */
  uint64_t incarnation = 0;
  std::array<uint8_t, kKey> key{};
  Cipher cipher = Cipher::kNone;
  std::vector<Address> addresses;
  /** For each address; `packet` 0: no RDMA card has it. */
  std::vector<CardPlace> cards;

  std::vector<uint8_t> Write() const;
  /** None if the bytes are no announcement, or one of a later version. */
  static std::optional<Announcement> Read(const uint8_t* bytes, size_t length);
};

/** Two programs that have heard of each other. */
struct Meeting {
  Announcement own;
  Announcement other;
};

/**
 * Who is in the group, from its membership and the announcements in it. All members see both in one order, so two programs agree on how they
 * meet: by what each of them has said first since the later one has come. After a separation they meet anew.
 */
class Group {
 public:
  struct Member {
    uint32_t node;
    uint32_t process;
    bool operator<(const Member& other) const { return node != other.node ? node < other.node : process < other.process; }
  };

  explicit Group(const Member& self) : self_(self) {}

  /** Somebody has come: true if this program has to announce itself. */
  bool Joined(const Member& member);
  /** True if they had met. */
  bool Left(const Member& member);
  /** Calls `meet(node, meeting)` for each member that this makes known. */
  template <typename Each>
  void Announced(const Member& member, const Announcement& announcement, const Each& meet) {
    for (auto& [other, known] : members_) {
      auto& place = member.node == self_.node && member.process == self_.process ? known.own : known.other;
      if (&place == &known.other && (other < member || member < other)) continue;
      if (place) continue;
      place = announcement;
      if (known.own && known.other) meet(other.node, Meeting{*known.own, *known.other});
    }
  }

 private:
  struct Known {
    std::optional<Announcement> own;
    std::optional<Announcement> other;
  };

  const Member self_;
  std::map<Member, Known> members_;
};

}  // namespace chorale::direct
