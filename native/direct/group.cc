#include "group.h"

#include <cstring>

namespace chorale::direct {

namespace {

constexpr uint8_t kVersion = 1;

/** Wire format, little-endian. Later versions append their fields. */
struct Head {
  uint8_t version;
  uint8_t cipher;
  uint8_t addresses;
  uint8_t reserved;
  uint32_t generation;
  uint64_t incarnation;
  uint8_t key[kKey];
};
struct Place {
  uint8_t family;
  uint8_t reserved;
  uint16_t port;
  uint8_t host[16];
};
static_assert(sizeof(Head) == 48 && sizeof(Place) == 20, "no gaps");

}  // namespace

Cipher CipherNamed(const std::string& cipher, const std::string& secauth) {
  if (cipher == "chacha20-poly1305") return Cipher::kChaCha;
  if (cipher.empty()) return secauth == "on" ? Cipher::kAesGcm : Cipher::kNone;
  return cipher == "none" ? Cipher::kNone : Cipher::kAesGcm;
}

std::string GroupNamed(const std::string& name) { return "chorale-direct:" + name; }

std::vector<uint8_t> Announcement::Write() const {
  Head head = {kVersion, static_cast<uint8_t>(cipher), static_cast<uint8_t>(addresses.size()), 0, generation, incarnation, {}};
  std::memcpy(head.key, key.data(), kKey);
  std::vector<uint8_t> bytes(sizeof(head) + addresses.size() * (sizeof(Place) + sizeof(CardAddress)));
  std::memcpy(bytes.data(), &head, sizeof(head));
  for (size_t i = 0; i < addresses.size(); i++) {
    const Address& address = addresses[i];
    const bool v4 = address.family() == AF_INET;
    Place place = {static_cast<uint8_t>(v4 ? 4 : 6), 0, address.port(), {}};
    std::memcpy(place.host, v4 ? static_cast<const void*>(&address.v4.sin_addr) : &address.v6.sin6_addr, v4 ? 4 : 16);
    std::memcpy(bytes.data() + sizeof(head) + i * sizeof(place), &place, sizeof(place));
  }
  const size_t behind = sizeof(head) + addresses.size() * sizeof(Place);
  if (cards.size() == addresses.size()) std::memcpy(bytes.data() + behind, cards.data(), cards.size() * sizeof(CardAddress));
  return bytes;
}

std::optional<Announcement> Announcement::Read(const uint8_t* bytes, size_t length) {
  Head head;
  if (length < sizeof(head)) return std::nullopt;
  std::memcpy(&head, bytes, sizeof(head));
  if (head.version != kVersion || head.cipher > static_cast<uint8_t>(Cipher::kChaCha) || head.addresses == 0 ||
      head.addresses > kMaxAddresses || length < sizeof(head) + head.addresses * (sizeof(Place) + sizeof(CardAddress)))
    return std::nullopt;
  Announcement read;
  read.generation = head.generation;
  read.incarnation = head.incarnation;
  std::memcpy(read.key.data(), head.key, kKey);
  read.cipher = static_cast<Cipher>(head.cipher);
  for (size_t i = 0; i < head.addresses; i++) {
    Place place;
    std::memcpy(&place, bytes + sizeof(head) + i * sizeof(place), sizeof(place));
    Address address;
    if (place.family == 4) {
      address.v4.sin_family = AF_INET;
      address.v4.sin_port = htons(place.port);
      std::memcpy(&address.v4.sin_addr, place.host, 4);
      address.length = sizeof(sockaddr_in);
    } else {
      address.v6.sin6_family = AF_INET6;
      address.v6.sin6_port = htons(place.port);
      std::memcpy(&address.v6.sin6_addr, place.host, 16);
      address.length = sizeof(sockaddr_in6);
    }
    read.addresses.push_back(address);
  }
  read.cards.resize(head.addresses);
  std::memcpy(read.cards.data(), bytes + sizeof(head) + head.addresses * sizeof(Place), head.addresses * sizeof(CardAddress));
  return read;
}

bool Group::Joined(const Member& member) {
  // Only one program per node takes part.
  if (member.node == self_.node) return member.process == self_.process;
  return members_.emplace(member, Known()).second;
}

bool Group::Left(const Member& member) {
  const auto found = members_.find(member);
  if (found == members_.end()) return false;
  const bool had = found->second.own && found->second.other;
  members_.erase(found);
  return had;
}

}  // namespace chorale::direct
