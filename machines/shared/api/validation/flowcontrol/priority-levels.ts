/** Validation of PriorityLevelConfigurations (pkg/apis/flowcontrol/validation). */
import type { ApiObject, flowcontrol } from '#protocol/objects'
import { type ErrorList, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../field-errors.ts'

type Queuing = flowcontrol.QueuingConfiguration
type Shares = flowcontrol.ExemptPriorityLevelConfiguration
type Limited = flowcontrol.LimitedPriorityLevelConfiguration
interface PriorityLevel extends ApiObject {
  readonly spec?: { readonly type?: string; readonly exempt?: Shares; readonly limited?: Limited }
}

/** Ports `ValidatePriorityLevelConfiguration`. The caller validates ObjectMeta first. */
export function validatePriorityLevelConfiguration(errors: ErrorList, { metadata, spec = {} }: PriorityLevel): void {
  const { type = '', exempt, limited } = spec
  if ((metadata.name === 'exempt') !== (type === 'Exempt'))
    errors.push(fieldInvalid('spec.type', type, "type must be 'Exempt' if and only if name is 'exempt'"))
  if (type === 'Exempt') {
    if (limited !== undefined) errors.push(fieldForbidden('spec.limited', 'must be nil if the type is not Limited'))
    validateShares(errors, 'spec.exempt', exempt ?? {})
    validateLendable(errors, 'spec.exempt', exempt ?? {})
  } else if (type === 'Limited') {
    if (exempt !== undefined) errors.push(fieldForbidden('spec.exempt', 'must be nil if the type is Limited'))
    if (limited === undefined) errors.push(fieldRequired('spec.limited', 'must not be empty when type is Limited'))
    else validateLimited(errors, 'spec.limited', limited)
  } else errors.push(fieldNotSupported('spec.type', type, ['Exempt', 'Limited']))
}

function validateShares(errors: ErrorList, field: string, { nominalConcurrencyShares: shares = 0 }: Shares): void {
  if (shares < 0)
    errors.push(fieldInvalid(`${field}.nominalConcurrencyShares`, shares, 'must be a non-negative integer'))
}
function validateLendable(errors: ErrorList, field: string, { lendablePercent: percent = 0 }: Shares): void {
  if (percent < 0 || percent > 100)
    errors.push(fieldInvalid(`${field}.lendablePercent`, percent, 'must be between 0 and 100, inclusive'))
}

function validateLimited(errors: ErrorList, field: string, limited: Limited): void {
  validateShares(errors, field, limited)
  const { type = '', queuing } = limited.limitResponse ?? {}
  const childPath = `${field}.limitResponse`
  if (type === 'Reject') {
    const detail = 'must be nil if limited.limitResponse.type is not Limited'
    if (queuing !== undefined) errors.push(fieldForbidden(`${childPath}.queuing`, detail))
  } else if (type !== 'Queue') errors.push(fieldNotSupported(`${childPath}.type`, type, ['Queue', 'Reject']))
  else if (queuing !== undefined) validateQueuing(errors, `${childPath}.queuing`, queuing)
  else errors.push(fieldRequired(`${childPath}.queuing`, 'must not be empty if limited.limitResponse.type is Limited'))
  validateLendable(errors, field, limited)
  const { borrowingLimitPercent: borrowingLimit = 0 } = limited
  if (borrowingLimit < 0)
    errors.push(
      fieldInvalid(`${field}.borrowingLimitPercent`, borrowingLimit, 'if specified, must be a non-negative integer'),
    )
}

const MAX_QUEUES = 10_000_000
const MAX_HASH_BITS = 60

function validateQueuing(errors: ErrorList, field: string, queuing: Queuing): void {
  const { queues = 0, handSize = 0, queueLengthLimit = 0 } = queuing
  if (queueLengthLimit <= 0)
    errors.push(fieldInvalid(`${field}.queueLengthLimit`, queueLengthLimit, 'must be positive'))
  if (queues <= 0) errors.push(fieldInvalid(`${field}.queues`, queues, 'must be positive'))
  else if (queues > MAX_QUEUES)
    errors.push(fieldInvalid(`${field}.queues`, queues, `must not be greater than ${MAX_QUEUES}`))
  const message = findHandSizeError(queues, handSize)
  if (message !== undefined) errors.push(fieldInvalid(`${field}.handSize`, handSize, message))
}

function findHandSizeError(queues: number, handSize: number): string | undefined {
  if (handSize <= 0) return 'must be positive'
  if (handSize > queues) return `should not be greater than queues (${queues})`
  if (!exceedsHashBits(queues, handSize)) return undefined
  return `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${MAX_HASH_BITS}`
}
/** Shuffle sharding needs `handSize * log2(deckSize)` bits of entropy (`shufflesharding.RequiredEntropyBits`). */
const exceedsHashBits = (deckSize: number, handSize: number): boolean =>
  deckSize > 1 && (handSize > MAX_HASH_BITS || BigInt(deckSize) ** BigInt(handSize) > 1n << BigInt(MAX_HASH_BITS))
