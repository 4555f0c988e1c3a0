/** Validates the `images` option, which may come from a YAML file. */
import type { ImageBehaviour } from '#protocol/workload'
import { InvalidOptionsError } from './invalid-options-error.ts'

type Check = (value: unknown) => boolean
type Format = readonly [expected: string, isValid: Check]

const isText: Check = (value) => typeof value === 'string'
const isAmount: Check = (value) => typeof value === 'number' && value >= 0 && Number.isFinite(value)
const isListOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check)
const hasFields =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries(fields).every(([name, check]) => check(Reflect.get(value, name)))
const oneOf = (...values: unknown[]): Format => [`one of ${values.join(', ')}`, (value) => values.includes(value)]
const exitOr = (word: string): Format => [
  `{ afterMs, code } or "${word}"`,
  (value) => value === word || hasFields({ afterMs: isAmount, code: isAmount })(value),
]

const MILLISECONDS: Format = ['a number of milliseconds', isAmount]
const BYTES: Format = ['a number of bytes', isAmount]
const [HEALTH_VALUES, isHealth] = oneOf('healthy', 'failing', 'unresponsive', 'connection-refused')

const FORMATS: Readonly<Record<keyof ImageBehaviour, Format>> = {
  image: ['a pattern such as "shop/api:*"', isText],
  command: ['a pattern such as "*migrate*"', isText],
  sizeBytes: BYTES,
  pullMs: MILLISECONDS,
  pull: oneOf('available', 'missing', 'private', 'denied', 'broken', 'refused', 'unknown host', 'flaky'),
  preloaded: oneOf(true, false),
  user: ['a UID or a name', (value) => isText(value) || isAmount(value)],
  entrypoint: ['a list of strings', isListOf(isText)],
  toolsOnly: oneOf(true, false),
  startMs: MILLISECONDS,
  readyAfterMs: MILLISECONDS,
  exits: exitOr('never'),
  logs: ['a list of { afterMs, text }', isListOf(hasFields({ afterMs: isAmount, text: isText }))],
  serves: ['a list of { port }', isListOf(hasFields({ port: isAmount }))],
  onTerm: exitOr('ignored'),
  health: [`a list of { afterMs, is: ${HEALTH_VALUES} }`, isListOf(hasFields({ afterMs: isAmount, is: isHealth }))],
  memoryBytes: BYTES,
  diskBytes: BYTES,
  cpuMillis: ['a number of millicores', isAmount],
  requestMs: MILLISECONDS,
  creates: [
    'a list of objects with apiVersion, kind and metadata.name',
    isListOf(hasFields({ apiVersion: isText, kind: isText, metadata: hasFields({ name: isText }) })),
  ],
  actor: ['{ machine, input }', hasFields({ machine: isText })],
}

/** @throws {InvalidOptionsError} When a profile has an unknown field or an invalid value. */
export function validateImageProfiles(images: unknown): void {
  if (!isListOf(hasFields({ image: isText }))(images))
    throw new InvalidOptionsError(
      'images: expected a list of profiles, each with a pattern such as { image: "shop/api:*" }',
    )
  for (const [index, profile] of (images as readonly object[]).entries())
    for (const [name, value] of Object.entries(profile)) {
      if (!Object.hasOwn(FORMATS, name))
        throw new InvalidOptionsError(
          `images[${index}]: unknown field "${name}"; choose from ${Object.keys(FORMATS).join(', ')}`,
        )
      const [expected, isValid] = FORMATS[name as keyof ImageBehaviour]
      if (!isValid(value))
        throw new InvalidOptionsError(
          `images[${index}].${name}: ${JSON.stringify(value)} is not valid; use ${expected}`,
        )
    }
}
