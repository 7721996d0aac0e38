#include <sys/random.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <unordered_map>
#include <utility>

#include "openssl.h"
#include "packet_cipher.h"

namespace chorale {

namespace {

/** The format (core/totem/net/cryptography.md): session, kind and counter in cleartext, the encrypted packet, and a tag over both. */
constexpr size_t kSession = 8;
constexpr size_t kHeader = 16;
constexpr size_t kTag = 16;
constexpr size_t kKey = 32;
constexpr size_t kNonce = 12;
/** Payload of a challenge or an answer: a session id and the challenge's random bytes. */
constexpr size_t kProof = 16;
/** A rollback report: a session, its highest counter so far, and a zero byte. It has the kind of a challenge. */
constexpr size_t kReport = kProof + 1;
/** The bits between the kind and the counter are the salt: random, so that a restored snapshot does not repeat its nonces. */
constexpr int kCounterBits = 36;
constexpr uint64_t kMaxCounter = (uint64_t{1} << kCounterBits) - 1;
/** The seed of the salts is renewed after this many nanoseconds. */
constexpr uint64_t kSeedLifetime = 1'000'000;
/** A challenge begins with these bytes, without which 0.7.0 would send another kind than kAnswer. */
constexpr uint8_t kChallengePrefix[] = {'s', 'a', 'l', 't'};
/** Size of the replay window, which bounds the reordering within a session. */
constexpr size_t kWindow = 16384;
constexpr size_t kMaxSessions = 4096;
/** Minimum time between two challenges to a session, in nanoseconds. */
constexpr uint64_t kChallengeInterval = 50'000'000;
static_assert(kMaxSessionBytes / (kHeader + kTag) < kMaxCounter, "the byte limit also bounds the counter");
constexpr char kPurpose[] = "chorale session 1";

/** The other seven bits of kPacket are salt too. Only 0.7.0 sends kUnsaltedPacket, until it has had an answer. */
enum Kind : uint8_t { kUnsaltedPacket = 0, kChallenge = 1, kAnswer = 3, kPacket = 0x80 };

/** OpenSSL's EVP_CTRL_AEAD_GET_TAG and EVP_CTRL_AEAD_SET_TAG. */
constexpr int kGetTag = 0x10;
constexpr int kSetTag = 0x11;

using SessionId = std::array<uint8_t, kSession>;

uint64_t NumberOf(const uint8_t* bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < 8; i++) number = number << 8 | bytes[i];
  return number;
}

void WriteNumber(uint64_t number, uint8_t* out) {
  for (size_t i = 8; i-- > 0; number >>= 8) out[i] = static_cast<uint8_t>(number);
}

uint64_t Now(clockid_t clock = CLOCK_MONOTONIC) {
  timespec time;
  clock_gettime(clock, &time);
  return 1'000'000'000 * static_cast<uint64_t>(time.tv_sec) + static_cast<uint64_t>(time.tv_nsec);
}

/**
 * Eight bytes that must differ between two resumes of one snapshot. OpenSSL's generator is part of the snapshot; the kernel reseeds its
 * own when the hypervisor announces a resume, and the time of the call covers hypervisors that do not.
 */
bool FillRandom(std::array<uint8_t, 8>* out) {
  if (getrandom(out->data(), out->size(), 0) != static_cast<ssize_t>(out->size())) return false;
  WriteNumber(NumberOf(out->data()) ^ Now(CLOCK_REALTIME), out->data());
  return true;
}

/** The replay window of a session. */
class Window {
 public:
  /** Refuses all counters up to this one. */
  void StartAfter(uint64_t counter) {
    highest_ = counter;
    seen_.set();
  }

  uint64_t highest() const { return highest_; }

  /** Returns false for a duplicate, or for a counter that is older than the window. */
  bool Take(uint64_t counter) {
    if (counter + kWindow <= highest_) return false;
    if (counter > highest_) {
      const uint64_t steps = std::min<uint64_t>(counter - highest_, kWindow);
      for (uint64_t i = 0; i < steps; i++) seen_.reset((counter - i) % kWindow);
      highest_ = counter;
    }
    if (seen_.test(counter % kWindow)) return false;
    seen_.set(counter % kWindow);
    return true;
  }

 private:
  uint64_t highest_ = 0;
  std::bitset<kWindow> seen_;
};

/** The receive state for one session of a sender. */
struct Session {
  OpenSsl::Owned decryption;
  /** The sender has answered a fresh challenge, so its packets are not replayed. */
  bool isProven = false;
  /** The replay window of the following session has been evicted, so only a challenge can prove that session again. */
  bool hasLostSuccessor = false;
  std::array<uint8_t, 8> challenge{};
  uint64_t challengedAt = 0;
  uint64_t reportedAt = 0;
  uint64_t usedAt = 0;
  Window window{};
};

/** The send state for one session of this node. */
struct OwnSession {
  OpenSsl::Owned encryption;
  SessionId id;
  uint64_t counter = 0;
  uint64_t bytes = 0;
};

class SessionCipher : public PacketCipher {
 public:
  SessionCipher(const OpenSsl& ssl, const char* cipher, const CipherOptions& options)
      : ssl_(ssl),
        gaps_(options.gaps),
        knownGaps_(gaps_->Count()),
        maxBytes_(options.sessionBytes),
        cipher_(ssl.FetchCipher(cipher)),
        derivation_(ssl, "SHA256", options.key, options.keyBytes) {
    if (cipher_ && derivation_.usable()) StartRandom();
  }

  bool usable() const { return own_.has_value(); }

  size_t Overhead() const override { return kHeader + kTag; }

  size_t Encrypt(const iovec* parts, size_t count, uint8_t* out) override {
    size_t bytes = Overhead();
    for (size_t i = 0; i < count; i++) bytes += parts[i].iov_len;
    if (!MakeRoom(bytes)) return 0;
    return EncryptAs(kPacket, parts, count, out);
  }

  int Decrypt(const uint8_t* in, size_t bytes, uint8_t* out, Reply* reply) override {
    // Replies are encrypted too.
    if (bytes <= kHeader + kTag || !MakeRoom(sizeof(Reply::data))) return kForeign;
    SessionId id;
    std::copy_n(in, kSession, id.begin());
    // This node's own packet, reflected.
    if (IsOwn(in)) return kForeign;
    const auto found = sessions_.find(NumberOf(id.data()));
    std::unique_ptr<Session> fresh;
    Session* session = found == sessions_.end() ? nullptr : found->second.get();
    if (session == nullptr) {
      fresh = Begin(id);
      session = fresh.get();
    }
    const int decrypted = session == nullptr ? kForeign : DecryptWith(*session, in, bytes, out);
    if (decrypted < 0) return kForeign;
    session->usedAt = Now();
    const int result = Dispatch(session, id, in, out, decrypted, reply);
    if (fresh) Keep(id, std::move(fresh));
    return result;
  }

  uint32_t TakeRenewals() override { return std::exchange(renewals_, 0); }

 private:
  bool IsOwn(const uint8_t* id) const { return std::memcmp(id, own_->id.data(), kSession) == 0; }

  std::optional<OwnSession> Start(uint64_t id) {
    OwnSession session = {ssl_.NewContext(), {}};
    WriteNumber(id, session.id.data());
    if (!SetKey(session.id, ssl_.EVP_EncryptInit_ex, session.encryption.get())) return std::nullopt;
    return session;
  }

  void StartRandom() {
    SessionId id;
    own_ = FillRandom(&id) ? Start(NumberOf(id.data())) : std::nullopt;
  }

  /** The counter may have been rolled back, and the following sessions may have been used too. */
  void Renew() {
    StartRandom();
    renewals_++;
  }

  /** Changes the session if it must not encrypt that many bytes. False if there is none. */
  bool MakeRoom(size_t bytes) {
    if (const uint32_t gaps = gaps_->Count(); std::exchange(knownGaps_, gaps) != gaps) Renew();
    if (own_ && own_->bytes + bytes > maxBytes_) own_ = Start(NumberOf(own_->id.data()) + 1);
    if (!own_) StartRandom();
    return own_.has_value();
  }

  /** A sender answers for no session that it has left, so all data of the following one is newer than that session's proof. */
  void InheritProof(Session* session, const SessionId& id) {
    const auto before = sessions_.find(NumberOf(id.data()) - 1);
    session->isProven = before != sessions_.end() && before->second->isProven && !before->second->hasLostSuccessor;
  }

  int Dispatch(Session* session, const SessionId& id, const uint8_t* in, const uint8_t* packet, int bytes, Reply* reply) {
    const bool namesOwn = bytes >= static_cast<int>(kProof) && IsOwn(packet);
    const bool isForUs = namesOwn && bytes == kProof;
    const uint8_t kind = std::min<uint8_t>(in[kSession], kPacket);
    const uint64_t counter = NumberOf(in + kSession) & kMaxCounter;
    switch (kind) {
      case kPacket:
      case kUnsaltedPacket:
        if (!session->isProven) InheritProof(session, id);
        if (!session->isProven) {
          SendChallenge(session, id, reply);
          return kNothing;
        }
        // 0.7.0 announces its next session with such packets.
        if (counter == 0) return kNothing;
        if (session->window.Take(counter)) return bytes;
        ReportRepeat(session, id, reply);
        return kRepeated;
      case kChallenge:
        if (isForUs) EncryptProof(kAnswer, id, packet + kSession, reply);
        // A peer has seen a counter that this node has not reached. A replayed report can never contain one.
        if (namesOwn && bytes == kReport && NumberOf(packet + kSession) > own_->counter) Renew();
        return kNothing;
      case kAnswer:
        if (isForUs && !session->isProven && session->challengedAt != 0 &&
            std::equal(session->challenge.begin(), session->challenge.end(), packet + kSession)) {
          session->isProven = true;
          // Only what was sent after the answer is known not to be a replay.
          session->window.StartAfter(counter);
        }
        return kNothing;
      default:
        return kForeign;
    }
  }

  /** The packet may be a replay: only a live holder of the key can answer a fresh challenge. */
  void SendChallenge(Session* session, const SessionId& id, Reply* reply) {
    if (session->challengedAt != 0 && session->usedAt - session->challengedAt < kChallengeInterval) return;
    if (session->challengedAt == 0 && !FillRandom(&session->challenge)) return;
    std::copy(std::begin(kChallengePrefix), std::end(kChallengePrefix), session->challenge.begin());
    session->challengedAt = session->usedAt;
    EncryptProof(kChallenge, id, session->challenge.data(), reply);
  }

  /** The packet is a replay, or its sender was rolled back. The sender can tell which from the highest counter. */
  void ReportRepeat(Session* session, const SessionId& id, Reply* reply) {
    if (reply == nullptr || session->usedAt - session->reportedAt < kChallengeInterval) return;
    session->reportedAt = session->usedAt;
    uint8_t report[kReport] = {};
    std::copy_n(id.begin(), kSession, report);
    WriteNumber(session->window.highest(), report + kSession);
    const iovec part = {report, kReport};
    reply->bytes = EncryptAs(kChallenge, &part, 1, reply->data);
  }

  void EncryptProof(Kind kind, const SessionId& to, const uint8_t* challenge, Reply* reply) {
    if (reply == nullptr) return;
    uint8_t proof[kProof];
    std::copy_n(to.begin(), kSession, proof);
    std::copy_n(challenge, kProof - kSession, proof + kSession);
    const iovec part = {proof, kProof};
    reply->bytes = EncryptAs(kind, &part, 1, reply->data);
  }

  size_t EncryptAs(Kind kind, const iovec* parts, size_t count, uint8_t* out) {
    OwnSession* own = &*own_;
    const uint64_t saltBits = UINT64_MAX >> (kind == kPacket ? 1 : 8) & ~kMaxCounter;
    const uint64_t kindAndCounter = uint64_t{kind} << 56 | (NextSalt() & saltBits) | ++own->counter;
    void* context = own->encryption.get();
    std::copy(own->id.begin(), own->id.end(), out);
    WriteNumber(kindAndCounter, out + kSession);
    uint8_t nonce[kNonce];
    MakeNonce(out, nonce);
    int written = 0;
    if (ssl_.EVP_EncryptInit_ex(context, nullptr, nullptr, nullptr, nonce) != 1 ||
        ssl_.EVP_EncryptUpdate(context, nullptr, &written, out, kHeader) != 1)
      return 0;
    size_t at = kHeader;
    for (size_t i = 0; i < count; i++) {
      const auto* part = static_cast<const uint8_t*>(parts[i].iov_base);
      if (ssl_.EVP_EncryptUpdate(context, out + at, &written, part, static_cast<int>(parts[i].iov_len)) != 1) return 0;
      at += static_cast<size_t>(written);
    }
    if (ssl_.EVP_EncryptFinal_ex(context, out + at, &written) != 1 ||
        ssl_.EVP_CIPHER_CTX_ctrl(context, kGetTag, kTag, out + at) != 1)
      return 0;
    own->bytes += at + kTag;
    return at + kTag;
  }

  /**
   * The high bits differ between two resumes of one snapshot unless both have the same seed and encrypt in the same nanosecond. A system
   * call for each packet would cost as much as its encryption.
   */
  uint64_t NextSalt() {
    const uint64_t now = Now();
    if (now - seededAt_ > kSeedLifetime && FillRandom(&seed_)) seededAt_ = now;
    return (NumberOf(seed_.data()) ^ now) * 0x9e3779b97f4a7c15;
  }

  int DecryptWith(Session& session, const uint8_t* in, size_t bytes, uint8_t* out) {
    uint8_t nonce[kNonce];
    MakeNonce(in, nonce);
    const size_t length = bytes - kHeader - kTag;
    int written = 0;
    int rest = 0;
    const bool isWhole =
        ssl_.EVP_DecryptInit_ex(session.decryption.get(), nullptr, nullptr, nullptr, nonce) == 1 &&
        ssl_.EVP_DecryptUpdate(session.decryption.get(), nullptr, &written, in, kHeader) == 1 &&
        ssl_.EVP_DecryptUpdate(session.decryption.get(), out, &written, in + kHeader, static_cast<int>(length)) == 1 &&
        ssl_.EVP_CIPHER_CTX_ctrl(session.decryption.get(), kSetTag, kTag, const_cast<uint8_t*>(in) + bytes - kTag) == 1 &&
        ssl_.EVP_DecryptFinal_ex(session.decryption.get(), out + written, &rest) == 1;
    return isWhole ? written + rest : -1;
  }

  /** Kind, salt and counter: no session uses a counter twice. */
  static void MakeNonce(const uint8_t* header, uint8_t* nonce) {
    std::fill_n(nonce, kNonce - 8, 0);
    std::copy_n(header + kSession, 8, nonce + kNonce - 8);
  }

  std::unique_ptr<Session> Begin(const SessionId& id) {
    auto session = std::make_unique<Session>(Session{ssl_.NewContext()});
    return SetKey(id, ssl_.EVP_DecryptInit_ex, session->decryption.get()) ? std::move(session) : nullptr;
  }

  void Keep(const SessionId& id, std::unique_ptr<Session> session) {
    if (sessions_.size() >= kMaxSessions) {
      const auto oldest = std::min_element(sessions_.begin(), sessions_.end(), [](const auto& a, const auto& b) {
        return a.second->usedAt < b.second->usedAt;
      });
      if (const auto before = sessions_.find(oldest->first - 1); before != sessions_.end()) before->second->hasLostSuccessor = true;
      sessions_.erase(oldest);
    }
    sessions_.emplace(NumberOf(id.data()), std::move(session));
  }

  /** Derives the key of a session, and initializes a context with it. */
  bool SetKey(const SessionId& id, decltype(OpenSsl::EVP_EncryptInit_ex) init, void* context) {
    uint8_t input[sizeof kPurpose - 1 + kSession], key[kKey];
    std::copy(id.begin(), id.end(), std::copy_n(kPurpose, sizeof kPurpose - 1, input));
    const bool isReady = derivation_.Compute(input, sizeof input, key, kKey) && init(context, cipher_.get(), nullptr, key, nullptr) == 1;
    explicit_bzero(key, kKey);
    return isReady;
  }

  const OpenSsl& ssl_;
  const std::shared_ptr<ClockGaps> gaps_;
  uint32_t knownGaps_;
  const uint64_t maxBytes_;
  std::array<uint8_t, 8> seed_{};
  uint64_t seededAt_ = 0;
  const OpenSsl::Owned cipher_;
  Hmac derivation_;
  /** Empty after a failure: nothing is encrypted until a session starts. */
  std::optional<OwnSession> own_;
  uint32_t renewals_ = 0;
  std::unordered_map<uint64_t, std::unique_ptr<Session>> sessions_;
};

}  // namespace

uint32_t ClockGaps::Count() {
  const auto now = static_cast<int64_t>(Now(CLOCK_REALTIME_COARSE) / 1'000'000);
  const int64_t last = std::exchange(lastMs, now);
  if (last != 0 && std::abs(now - last) > maxMs) count++;
  return count;
}

std::unique_ptr<PacketCipher> MakeSessionCipher(const CipherOptions& options, std::string* error) {
  const char* cipher = options.cipher == "aes256-gcm"          ? "AES-256-GCM"
                       : options.cipher == "chacha20-poly1305" ? "ChaCha20-Poly1305"
                                                               : nullptr;
  const OpenSsl* ssl = OpenSsl::Find();
  if (cipher == nullptr) return nullptr;
  if (ssl == nullptr) {
    *error = kNoOpenSsl;
    return nullptr;
  }
  auto packetCipher = std::make_unique<SessionCipher>(*ssl, cipher, options);
  if (packetCipher->usable()) return packetCipher;
  *error = "OpenSSL has no " + options.cipher + " here; FIPS mode may forbid it.";
  return nullptr;
}

}  // namespace chorale
