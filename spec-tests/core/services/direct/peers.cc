/*
 * Programs that send each other messages over a network that loses, repeats, reorders and cuts off, on virtual time, from a seed.
 *
 *   peers FIRST COUNT      runs so many seeds; says which one broke which promise, and ends with 1
 *
 * What is promised (docs/reference/libraries/direct.md): each message is told once, delivered or failed, in the order of sending; who receives gets messages once,
 * whole and in that order, and none after its sender was told that it failed; what is lost is sent again; who has nothing to send is silent.
 */
#include "../../../../native/direct/peer.h"

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <map>
#include <memory>
#include <queue>
#include <random>
#include <string>
#include <vector>

using namespace chorale::direct;

namespace {

constexpr int kPrograms = 3;
constexpr uint64_t kFailAfter = 800 * kMillisecond;
constexpr uint64_t kEnd = 8000 * kMillisecond;
/** Faults end here. */
constexpr uint64_t kHealed = 4000 * kMillisecond;
/** And the last messages are sent here. */
constexpr uint64_t kDone = 6000 * kMillisecond;
/** What is sent from here on gets through. */
constexpr uint64_t kSound = 5200 * kMillisecond;
/** Longest that the network keeps a packet: less than kQuiet - kStale. */
constexpr uint64_t kMaxDelay = 40 * kMillisecond;

struct Broken : std::string {
  using std::string::string;
};
void Check(bool holds, const char* promise) {
  if (!holds) throw Broken(promise);
}

struct Run;

/** One program's end of the way to another one. */
struct End : PeerSink {
  Run* run;
  int from, to;
  std::unique_ptr<Peer> peer;
  uint64_t other = 0;
  /** By tag, which counts from 1 in the life of an end: when it was sent, when told; and what has come. */
  std::vector<uint64_t> sent{0}, toldAt{0};
  std::vector<bool> failed{false};
  uint64_t occurred = 0, got = 0;
  std::vector<uint8_t> message;
  bool isIn = false;

  void Transmit(const uint8_t* packet, size_t bytes) override;
  void TimedOut() override {}
  void Arrived(const uint8_t* fragment, size_t bytes, uint16_t flags) override;
  void Tell(uint64_t tag, bool isFailed);
  void Delivered(uint64_t tag) override;
  void Failed(uint64_t tag) override { Tell(tag, true); }
};

struct Datagram {
  uint64_t at;
  int from, to;
  std::vector<uint8_t> bytes;
  bool operator<(const Datagram& other) const { return at > other.at; }
};

struct Run {
  explicit Run(uint64_t seed) : random(seed) {
    for (auto& one : incarnation) one = random();
    for (int a = 0; a < kPrograms; a++)
      for (int b = 0; b < kPrograms; b++)
        if (a != b) AddPeer(a, b);
  }

  double Chance() { return std::uniform_real_distribution<>(0, 1)(random); }
  uint64_t Below(uint64_t limit) { return random() % limit; }

  void AddPeer(int a, int b) {
    auto end = std::make_unique<End>();
    end->run = this;
    end->from = a;
    end->to = b;
    end->other = incarnation[b];
    end->peer = std::make_unique<Peer>(PeerOptions{incarnation[a], incarnation[b], packetBytes, kFailAfter}, end.get(), now);
    // What the former life is still told counts, what it receives does not.
    if (ends[a][b]) {
      ends[a][b]->peer->GiveUp();
      Check(ends[a][b]->occurred + 1 == ends[a][b]->sent.size(), "each message is told");
      former.push_back(std::move(ends[a][b]));
    }
    ends[a][b] = std::move(end);
  }

  /** A program ends and is started again; the others learn of it by the group's membership. */
  void Restart(int program) {
    incarnation[program] = random();
    for (int other = 0; other < kPrograms; other++) {
      if (other == program) continue;
      AddPeer(program, other);
      AddPeer(other, program);
    }
  }

  void Send(int from, int to, size_t bytes) {
    End& end = *ends[from][to];
    const uint64_t tag = end.sent.size();
    std::vector<uint8_t> message(bytes);
    for (size_t i = 0; i < bytes; i++) message[i] = static_cast<uint8_t>(incarnation[from] + 31 * tag + i);
    if (!end.peer->Send(tag, message.data(), bytes, now)) return;
    end.sent.push_back(now);
    end.toldAt.push_back(0);
    end.failed.push_back(false);
  }

  void Act() {
    const int from = static_cast<int>(Below(kPrograms)), to = (from + 1 + static_cast<int>(Below(kPrograms - 1))) % kPrograms;
    if (now >= kHealed) {
      loss = 0.1;
      twice = 0;
      delay = kMillisecond / 10;
      for (int a = 0; a < kPrograms; a++)
        for (int b = 0; b < kPrograms; b++) {
          cutUntil[a][b] = stopped[a] = 0;
          if (a != b) ends[a][b]->peer->HoldBack(false);
        }
    }
    const double what = Chance();
    if (what < 0.94 || now >= kHealed) {
      const uint64_t count = Chance() < 0.01 ? 100 : 1 + Below(4);
      const size_t limit = Chance() < 0.03 ? kMaxMessage : 600;
      for (uint64_t i = 0; i < count && stopped[from] <= now; i++) Send(from, to, Below(limit + 1));
      if (stopped[from] <= now) ends[from][to]->peer->Flush(now);
    } else if (what < 0.942) {
      Restart(from);
    } else if (what < 0.948) {
      cutUntil[from][to] = now + Below(1500) * kMillisecond;
    } else if (what < 0.954) {
      stopped[from] = now + Below(1200) * kMillisecond;
    } else if (what < 0.965) {
      loss = Chance() < 0.5 ? 0 : Chance() * 0.4;
    } else if (what < 0.975) {
      twice = Chance() < 0.5 ? 0 : Chance() * 0.3;
    } else if (what < 0.985) {
      delay = Chance() < 0.7 ? kMillisecond / 10 : Below(kMaxDelay);
    } else {
      ends[from][to]->peer->HoldBack(Chance() < 0.3);
    }
  }

  /** All that happens at one program now: what has come, or what is due. */
  void AdaptivePoll(int program) {
    auto& inbox = waiting[program];
    if (now - looked[program] > kStale) inbox.clear();
    looked[program] = now;
    for (; !inbox.empty(); inbox.pop_front()) {
      const Datagram& datagram = inbox.front();
      ends[program][datagram.from]->peer->Receive(datagram.bytes.data(), datagram.bytes.size(), now);
    }
    for (auto& end : ends[program]) {
      if (!end) continue;
      if (end->peer->Due() <= now) end->peer->Tick(now);
      if (now < kDone && end->got > 0 && Chance() < 0.05) Send(program, end->to, 64);
      end->peer->Settle(now);
    }
  }

  void Go() {
    uint64_t actAt = 0;
    while (now < kEnd) {
      uint64_t next = now < kDone ? actAt : kEnd;
      if (!network.empty()) next = std::min(next, network.top().at);
      for (int program = 0; program < kPrograms; program++) {
        // The keeper looks by itself, as long as the program is not stopped.
        uint64_t due = looked[program] + 100 * kMillisecond;
        for (auto& end : ends[program])
          if (end) due = std::min(due, end->peer->Due());
        next = std::min(next, std::max(due, stopped[program]));
      }
      now = std::max(now, next);
      if (now >= actAt && now < kDone) {
        Act();
        actAt = now + Below(10 * kMillisecond);
      }
      for (; !network.empty() && network.top().at <= now; network.pop()) waiting[network.top().to].push_back(network.top());
      for (int program = 0; program < kPrograms; program++)
        if (stopped[program] <= now) AdaptivePoll(program);
      packets = 0;
    }
    for (auto& row : ends)
      for (auto& end : row) {
        if (!end) continue;
        Check(end->occurred + 1 == end->sent.size(), "each message is told");
        Check(end->peer->Due() == UINT64_MAX, "who has nothing to send is silent");
      }
  }

  std::mt19937_64 random;
  uint64_t now = 0;
  const size_t packetBytes = 1472;
  uint64_t incarnation[kPrograms];
  std::unique_ptr<End> ends[kPrograms][kPrograms];
  std::vector<std::unique_ptr<End>> former;
  std::priority_queue<Datagram> network;
  std::deque<Datagram> waiting[kPrograms];
  uint64_t looked[kPrograms] = {}, stopped[kPrograms] = {}, cutUntil[kPrograms][kPrograms] = {};
  double loss = 0, twice = 0;
  uint64_t delay = kMillisecond / 10;
  uint64_t packets = 0;
  uint64_t delivered = 0, failures = 0;
};

void End::Transmit(const uint8_t* packet, size_t bytes) {
  Check(++run->packets < 100000, "nobody floods the network");
  if (run->now < run->cutUntil[from][to]) return;
  for (int copies = run->Chance() < run->twice ? 2 : 1; copies > 0; copies--)
    if (run->Chance() >= run->loss)
      run->network.push({run->now + 5000 + run->Below(run->delay + 1), from, to, {packet, packet + bytes}});
}

void End::Arrived(const uint8_t* fragment, size_t bytes, uint16_t flags) {
  if ((flags & kFirst) != 0) message.clear();
  Check(isIn || (flags & kFirst) != 0, "messages come whole");
  isIn = (flags & kLast) == 0;
  message.insert(message.end(), fragment, fragment + bytes);
  if (isIn) return;
  // Which one it is: the next that was sent and can be it.
  const End& sender = *run->ends[to][from];
  Check(sender.other == run->incarnation[from], "nothing comes from a former life");
  uint64_t tag = got + 1;
  while (tag < sender.sent.size() && sender.failed[tag]) tag++;
  // Some of those that failed have come all the same, before that was told.
  Check(tag < sender.sent.size(), "nothing is invented or comes twice");
  const auto isIt = [&] {
    for (size_t i = 0; i < message.size(); i++)
      if (message[i] != static_cast<uint8_t>(run->incarnation[to] + 31 * tag + i)) return false;
    return true;
  };
  Check(isIt(), "messages come as they were sent, in order, and not after they failed");
  got = tag;
}

void End::Tell(uint64_t tag, bool isFailed) {
  Check(tag == occurred + 1, "messages are told once, in order");
  Check(!isFailed || sent[tag] < kSound, "what nobody hinders gets through");
  occurred = tag;
  toldAt[tag] = run->now;
  failed[tag] = isFailed;
  (isFailed ? run->failures : run->delivered)++;
}

void End::Delivered(uint64_t tag) {
  Tell(tag, false);
  Check(run->ends[to][from]->got >= tag, "what is told as delivered has arrived");
}

}  // namespace

int main(int argc, char** argv) {
  const uint64_t first = argc > 1 ? strtoull(argv[1], nullptr, 10) : 1, count = argc > 2 ? strtoull(argv[2], nullptr, 10) : 100;
  uint64_t delivered = 0, failures = 0;
  for (uint64_t seed = first; seed < first + count; seed++) {
    Run run(seed);
    try {
      run.Go();
    } catch (const Broken& promise) {
      std::printf("seed %llu, %.1f ms: broken: %s\n", static_cast<unsigned long long>(seed), run.now / 1e6, promise.c_str());
      return 1;
    }
    delivered += run.delivered;
    failures += run.failures;
  }
  std::printf("%llu delivered, %llu failed\n", static_cast<unsigned long long>(delivered), static_cast<unsigned long long>(failures));
  return delivered > 0 && failures > 0 ? 0 : 1;
}
