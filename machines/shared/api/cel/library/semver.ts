/** CEL functions for semantic versions (k8s.io/apiserver/pkg/cel/library/semverlib.go, semver.org). */
import type { CelLibrary } from '../engine.ts'

type Identifier = bigint | string

class Semver {
  readonly numbers: readonly bigint[]
  readonly prerelease: readonly Identifier[]
  constructor(numbers: readonly bigint[], prerelease: readonly Identifier[]) {
    this.numbers = numbers
    this.prerelease = prerelease
  }
  equals(other: Semver): boolean {
    return compare(this, other) === 0
  }
}

const VERSION = /^(\d+)\.(\d+)\.(\d+)(?:-([\dA-Za-z.-]+))?(?:\+([\dA-Za-z.-]+))?$/

function parse(text: string, shouldNormalize: boolean): Semver | undefined {
  const match = VERSION.exec(shouldNormalize ? normalize(text) : text)
  if (match === null) return undefined
  const numbers = match.slice(1, 4)
  const [prerelease = [], build = []] = [match[4]?.split('.'), match[5]?.split('.')]
  const hasLeadingZero = [...numbers, ...prerelease].some((part) => /^0\d+$/.test(part))
  if (hasLeadingZero || [...prerelease, ...build].includes('')) return undefined
  return new Semver(
    numbers.map(BigInt),
    prerelease.map((part) => (/^\d+$/.test(part) ? BigInt(part) : part)),
  )
}

/** Removes a leading `v` and leading zeros, and adds a missing minor and patch version. */
function normalize(text: string): string {
  const [, numbers = '', suffix = ''] = /^v?([\d.]*)(.*)$/s.exec(text) ?? []
  const parts = numbers.split('.').map((part) => part.replace(/^0+(?=\d)/, ''))
  if (suffix === '') parts.push(...['0', '0'].slice(parts.length - 1))
  return parts.join('.') + suffix
}

function parseOrThrow(text: string, shouldNormalize = false): Semver {
  const version = parse(text, shouldNormalize)
  if (version !== undefined) return version
  throw new Error(text.split('.').length < 3 ? 'No Major.Minor.Patch elements found' : `invalid version "${text}"`)
}

/** A prerelease precedes its release. */
const compare = (a: Semver, b: Semver): number =>
  compareIdentifiers(a.numbers, b.numbers) ||
  Number(a.prerelease.length === 0) - Number(b.prerelease.length === 0) ||
  compareIdentifiers(a.prerelease, b.prerelease)

/** Numbers precede text, and a list precedes the lists that extend it. */
function compareIdentifiers(left: readonly Identifier[], right: readonly Identifier[]): number {
  const index = left.findIndex((identifier, i) => identifier !== right[i])
  const [a, b] = [left[index], right[index]]
  if (a === undefined || b === undefined) return Math.sign(left.length - right.length)
  const isLess = typeof a === typeof b ? a < b : typeof a === 'bigint'
  return isLess ? -1 : 1
}

const S = 'kubernetes.Semver'
export const CEL_SEMVER_LIBRARY: CelLibrary = {
  types: { [S]: Semver },
  functions: {
    [`semver(string): ${S}`]: (text: string) => parseOrThrow(text),
    [`semver(string, bool): ${S}`]: parseOrThrow,
    'isSemver(string): bool': (text: string) => parse(text, false) !== undefined,
    'isSemver(string, bool): bool': (text: string, normalized: boolean) => parse(text, normalized) !== undefined,
    [`${S}.major(): int`]: ({ numbers }: Semver) => numbers[0],
    [`${S}.minor(): int`]: ({ numbers }: Semver) => numbers[1],
    [`${S}.patch(): int`]: ({ numbers }: Semver) => numbers[2],
    [`${S}.isLessThan(${S}): bool`]: (a: Semver, b: Semver) => compare(a, b) < 0,
    [`${S}.isGreaterThan(${S}): bool`]: (a: Semver, b: Semver) => compare(a, b) > 0,
    [`${S}.compareTo(${S}): int`]: (a: Semver, b: Semver) => BigInt(compare(a, b)),
  },
}
