/** The error of a call that needs something which a fault can take away, such as a running node. */
import { UsageError } from '#actor-model/options/usage-error'

/** A call is well-formed, but the present state of the cluster does not allow it. The call has changed nothing. */
export class PreconditionError extends UsageError {
  override name = 'PreconditionError'
}

/** A request was not sent, because its sender is not running or its load balancer is pending. A wait tries again. */
export class UnsentRequestError extends PreconditionError {
  override name = 'UnsentRequestError'
  /** The message without its advice, which is for a call outside a wait. */
  readonly reason: string

  constructor(reason: string, advice?: string) {
    super(advice === undefined ? reason : `${reason}; ${advice}`)
    this.reason = reason
  }
}

/** A command such as `kubeadm join` has run and failed, perhaps halfway. This fails a test, as a failure of kubectl does. */
export class FailedCommandError extends PreconditionError {
  override name = 'FailedCommandError'
}

/** Returns the result of `call`, which is repeated while a random fault may explain its `PreconditionError`. */
export type AwaitPrecondition = <T>(call: () => T) => T
