import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.ReceiverAdapter;

/**
 * One member of a JGroups 2.12 group: `Member ME MEMBERS`. Accepts the commands of cpg/member.ts, and also `J FILE`, which joins with
 * that file's protocol stack, and `L`, which leaves. The JVM thus stays warm across stacks.
 */
public final class Member extends ReceiverAdapter {
  private static final int FLOOD = 0;
  private static final int LAST = 1;
  private static final int PING = 2;
  /** A member that does not receive the end of a flood within this time has lost a message. */
  private static final long TIMEOUT_SECONDS = 15;

  private final int me;
  private final int members;
  private JChannel channel;
  private int sequence;

  /** The next expected sequence number of each sender. */
  private final int[] next = new int[16];
  private volatile long received;
  private volatile long errors;
  private final Semaphore ends = new Semaphore(0);

  /** Latencies of the current pings, and the number completed. */
  private long[] took = {};
  private int size;
  private int back;
  private long began;
  private final Semaphore allBack = new Semaphore(0);

  private Member(int me, int members) {
    this.me = me;
    this.members = members;
  }

  public static void main(String[] words) throws Exception {
    Member member = new Member(Integer.parseInt(words[0]), Integer.parseInt(words[1]));
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null && !line.equals("Q"); line = input.readLine()) {
      System.out.println(member.answer(line.split(" ")));
    }
    System.exit(0);
  }

  private String answer(String[] words) throws Exception {
    if (words[0].equals("J")) return join(words[1]);
    if (words[0].equals("L")) return leave();
    // The last member's join returns before the others learn of it.
    while (channel.getView().size() < members) Thread.sleep(1);
    if (words[0].equals("P")) return ping(whole(words[1]), whole(words[2]), whole(words[3]), whole(words[4]));
    double start = Double.parseDouble(words[3]);
    double from = start + Double.parseDouble(words[4]);
    return flood(whole(words[1]), whole(words[2]), start, from, from + Double.parseDouble(words[5]));
  }

  private static int whole(String word) {
    return Integer.parseInt(word);
  }

  private String join(String stack) throws Exception {
    channel = new JChannel(stack);
    channel.setReceiver(this);
    channel.connect("peers");
    return String.format("{\"ready\":%d}", me);
  }

  private String leave() {
    channel.close();
    return "{}";
  }

  /** Messages come one at a time. */
  @Override
  public void receive(Message message) {
    byte[] data = message.getRawBuffer();
    int at = message.getOffset();
    int from = data[at + 1];
    int number = data[at + 8] & 255 | (data[at + 9] & 255) << 8 | (data[at + 10] & 255) << 16 | data[at + 11] << 24;
    if (number != next[from]) errors++;
    next[from] = number + 1;
    received++;
    if (data[at] == LAST) ends.release();
    if (data[at] == PING && from == me) pinged();
  }

  private void send(int length, int kind) throws Exception {
    // JGroups retains the buffer until all members have received it.
    byte[] data = new byte[length];
    data[0] = (byte) kind;
    data[1] = (byte) me;
    for (int i = 0; i < 4; i++) data[8 + i] = (byte) (sequence >>> 8 * i);
    sequence++;
    channel.send(new Message(null, null, data));
  }

  private static void untilTime(double seconds) throws InterruptedException {
    Thread.sleep(Math.max(0, Math.round(1000 * seconds) - System.currentTimeMillis()));
  }

  private String flood(int length, int senders, double start, double from, double to) throws Exception {
    Thread sender = new Thread(() -> sendUntil(length, start, to));
    if ((senders >> me & 1) == 1) sender.start();
    untilTime(from);
    long count = received;
    long time = System.nanoTime();
    untilTime(to);
    double rate = (received - count) * 1e9 / (System.nanoTime() - time);
    sender.join();
    boolean drained = ends.tryAcquire(Integer.bitCount(senders), TIMEOUT_SECONDS, TimeUnit.SECONDS);
    String answer = "{\"member\":%d,\"rate\":%.0f,\"errors\":%d,\"drained\":%b}";
    return String.format(Locale.ROOT, answer, me, rate, errors, drained);
  }

  private void sendUntil(int length, double start, double to) {
    try {
      untilTime(start);
      while (System.currentTimeMillis() < 1000 * to + 20) for (int i = 0; i < 16; i++) send(length, FLOOD);
      send(16, LAST);
    } catch (Exception error) {
      error.printStackTrace();
    }
  }

  private String ping(int length, int sender, int warm, int count) throws Exception {
    if (sender != me) return "{}";
    size = length;
    back = 0;
    took = new long[warm + count];
    began = System.nanoTime();
    send(size, PING);
    if (!allBack.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)) throw new IllegalStateException("a ping did not come back");
    long[] sorted = Arrays.copyOfRange(took, warm, warm + count);
    Arrays.sort(sorted);
    String answer = "{\"member\":%d,\"p50\":%.1f,\"p99\":%.1f,\"errors\":%d}";
    return String.format(Locale.ROOT, answer, me, sorted[count / 2] / 1e3, sorted[count * 99 / 100] / 1e3, errors);
  }

  /** Sends the next ping from the receiving thread, which avoids a wake-up. */
  private void pinged() {
    long now = System.nanoTime();
    took[back++] = now - began;
    if (back == took.length) {
      allBack.release();
      return;
    }
    began = now;
    try {
      send(size, PING);
    } catch (Exception error) {
      error.printStackTrace();
    }
  }
}
