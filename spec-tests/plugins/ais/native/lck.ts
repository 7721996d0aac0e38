import type { LibraryBindings, SaName, SaTime } from 'chorale/sdk';
import type {
  Lck,
  LckCallbacks,
  LckResource,
  LockCall,
  LockMode,
  LockResult,
  LockStatus,
} from '../../../../plugins/lck/index.js';
import { CHandle, CLibrary, errorOf, type Caller, type CSession } from './handle.js';
import { empty, nameBlock, u32, u64 } from './memory.js';
import { puppet } from './puppet.js';

/** SaLckResourceHandleT. */
class CLckResource implements Pick<LckResource, 'handle' | 'close' | 'lock' | 'lockAsync' | 'lockPurge'> {
  constructor(
    private readonly lck: CLck,
    private readonly caller: Caller,
    readonly handle: bigint,
  ) {}

  async close(): Promise<void> {
    await this.caller.wait('ResourceClose', this.handle);
    this.lck.closed(this.handle);
  }

  lock(lockMode: LockMode, lockFlags: number, waiterSignal: bigint, timeout: SaTime): LockCall {
    // Another thread reads the id while the call waits: it has to stay where it is.
    const id = puppet().place();
    const status = empty(u32);
    const given = [this.handle, id, lockMode, lockFlags, waiterSignal, timeout, status];
    const call = this.caller.start('ResourceLock', given);
    const idNow = (): bigint => puppet().peek(id, u64.size).getBigUint64(0, true);
    const lockId = idNow();
    const ended = call.ended.then((result): LockResult => {
      const result_ = { lockId: idNow(), lockStatus: u32.read(status.view, 0) as LockStatus };
      this.caller.check('ResourceLock', result);
      return result_;
    });
    return Object.assign(ended, { lockId });
  }

  lockAsync(invocation: bigint, lockMode: LockMode, lockFlags: number, waiterSignal: bigint): bigint {
    const id = empty(u64);
    this.caller.now('ResourceLockAsync', this.handle, invocation, id, lockMode, lockFlags, waiterSignal);
    return id.view.getBigUint64(0, true);
  }

  lockPurge(): Promise<void> {
    return this.caller.wait('LockPurge', this.handle);
  }
}

const OPENED = 'callback_3_0';
const GRANTED = 'callback_3_1';
const WAITER = 'callback_4_0';
const UNLOCKED = 'callback_2_0';

/** SaLckHandleT. */
class CLck
  extends CHandle<LckCallbacks>
  implements Pick<Lck, 'optionCheck' | 'resourceOpenAsync' | 'resourceUnlock' | 'resourceUnlockAsync'>
{
  async optionCheck(): Promise<number> {
    const options = empty(u32);
    await this.caller.wait('OptionCheck', this.handle, options);
    return options.view.getUint32(0, true);
  }

  async resourceOpen(name: SaName, resourceFlags: number, timeout: SaTime): Promise<CLckResource> {
    const handle = empty(u64);
    await this.caller.wait('ResourceOpen', this.handle, nameBlock(name), resourceFlags, timeout, handle);
    return this.resource(handle.view.getBigUint64(0, true));
  }

  resourceOpenAsync(invocation: bigint, name: SaName, resourceFlags: number): void {
    return this.caller.ask('ResourceOpenAsync', this.handle, invocation, nameBlock(name), resourceFlags);
  }

  resource(handle: bigint): CLckResource {
    return this.object(handle, () => new CLckResource(this, this.caller, handle));
  }

  resourceUnlock(lockId: bigint, timeout: SaTime): Promise<void> {
    return this.caller.wait('ResourceUnlock', lockId, timeout);
  }

  resourceUnlockAsync(invocation: bigint, lockId: bigint): void {
    return this.caller.ask('ResourceUnlockAsync', invocation, lockId);
  }

  protected called(which: string, ...given: bigint[]): void {
    const { resourceOpen, lockGrant, lockWaiter, resourceUnlock } = this.callbacks;
    const [first, second, third, fourth] = given as [bigint, bigint, bigint, bigint];
    const small = (value: bigint): number => Number(BigInt.asUintN(32, value));
    if (which === OPENED) {
      const error = errorOf(third);
      const resource = error === undefined ? this.resource(second) : undefined;
      resourceOpen!(first, resource as unknown as LckResource | undefined, error);
    } else if (which === GRANTED) {
      const error = errorOf(third);
      lockGrant!(first, error === undefined ? (small(second) as LockStatus) : undefined, error);
    } else if (which === WAITER) lockWaiter!(first, second, small(third) as LockMode, small(fourth) as LockMode);
    else resourceUnlock!(first, errorOf(second));
  }
}

/** libSaLck. */
export class CLckLibrary extends CLibrary<LckCallbacks, CLck> {
  constructor(bindings: LibraryBindings) {
    super(
      'saLck',
      [
        ['resourceOpen', OPENED],
        ['lockGrant', GRANTED],
        ['lockWaiter', WAITER],
        ['resourceUnlock', UNLOCKED],
      ],
      bindings,
    );
  }

  protected create(session: CSession<LckCallbacks>): CLck {
    return new CLck(session);
  }
}
