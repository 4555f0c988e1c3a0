import { UsageError } from '#actor-model/options/usage-error'

/** A diagram was requested with an invalid option, such as a state that the machine does not have. */
export class DiagramOptionsError extends UsageError {
  override readonly name = 'DiagramOptionsError'
}

/** A picture has more arrows than a layout can place in reasonable time. */
export class TooManyArrowsError extends UsageError {
  override readonly name = 'TooManyArrowsError'
}
