#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "../src/udp/address.h"
#include "card_address.h"

namespace chorale::direct {

constexpr size_t kKey = 32;
constexpr size_t kMaxAddresses = 8;

/** The packet cipher. If two programs differ, the higher value is used. */
enum class Cipher : uint8_t { kNone, kAesGcm, kChaCha };

/** Derives the cipher from the ring's `totem.crypto_cipher` and `totem.secauth`. */
Cipher CipherNamed(const std::string& cipher, const std::string& secauth);

/** A channel renews its keys when one of these cmap keys changes. */
constexpr const char* kRingKeys[] = {"totem.crypto_cipher", "totem.secauth", "runtime.totem.rotated_key"};

/** Maximum length of a channel name in bytes; the prefix takes the rest of the group name. */
constexpr size_t kMaxName = 112;
/** The process group of the programs that have opened a name. */
std::string GroupNamed(const std::string& name);

/** A program multicasts this to the group whenever a member joins, or the ring's key has changed. */
struct Announcement {
  /** Random, and new in each announcement. */
  uint64_t incarnation = 0;
  std::array<uint8_t, kKey> key{};
  Cipher cipher = Cipher::kNone;
  /** Counts the ring's keys from 1. */
  uint32_t generation = 0;
  std::vector<Address> addresses;
  /** One per address; `packet` is 0 if no RDMA card has the address. */
  std::vector<CardAddress> cards;

  std::vector<uint8_t> Write() const;
  /** Returns nothing if the bytes are malformed or of a later version. */
  static std::optional<Announcement> Read(const uint8_t* bytes, size_t length);
};

/** The announcements that two programs have exchanged. */
struct Pairing {
  Announcement own;
  Announcement other;
  /** Only the key and the cipher of an existing pairing have changed. */
  bool isRenewal = false;
};

/**
 * Tracks the group's members and their announcements. All members see both in the same order, so two programs agree on their pairing:
 * it consists of the first announcement of each after the later one joined. After a partition they pair again.
 */
class Group {
 public:
  struct Member {
    uint32_t node;
    uint32_t process;
    bool operator<(const Member& other) const { return node != other.node ? node < other.node : process < other.process; }
  };

  explicit Group(const Member& self) : self_(self) {}

  /** Returns true if this program must announce itself. */
  bool Joined(const Member& member);
  /** Returns true if the member was paired with this program. */
  bool Left(const Member& member);
  /** Calls `meet(node, pairing)` for each pairing that this announcement completes or renews. */
  template <typename Each>
  void Announced(const Member& member, const Announcement& announcement, const Each& meet) {
    for (auto& [other, known] : members_) {
      auto& place = member.node == self_.node && member.process == self_.process ? known.own : known.other;
      if (&place == &known.other && (other < member || member < other)) continue;
      if (!place) {
        place = announcement;
        if (known.own && known.other) meet(other.node, Pairing{*known.own, *known.other});
      } else if (known.own && known.other && announcement.generation > place->generation) {
        place = announcement;
        meet(other.node, Pairing{*known.own, *known.other, true});
      }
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
