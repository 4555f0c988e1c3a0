/** The interface that the validation of each resource implements. */
import type { Features } from '../versions/features.ts'
import type { NameValidator } from './common/metadata.ts'
import type { ErrorList } from './field-errors.ts'

/**
 * The validators of one resource. Update validators run after metadata validation, in the order of upstream's
 * `ValidateUpdate`.
 */
export interface ResourceValidators {
  readonly name?: NameValidator
  /** Set for Events, whose validators either skip metadata or validate it themselves. */
  readonly skipsMetadata?: true
  readonly create?: (errors: ErrorList, object: never, features: Features) => void
  readonly update?: (errors: ErrorList, next: never, previous: never, features: Features) => void
  readonly status?: (errors: ErrorList, next: never, previous: never, features: Features) => void
  readonly ephemeralcontainers?: (errors: ErrorList, next: never, previous: never, features: Features) => void
  readonly approval?: (errors: ErrorList, next: never, previous: never, features: Features) => void
  readonly resize?: (errors: ErrorList, next: never, previous: never, features: Features) => void
}
