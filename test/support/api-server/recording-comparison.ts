/** Compares responses with recordings. A placeholder is bound on first use and must keep that value. */
import { formatRfc3339, parseTime } from '#base/time/time'

/** Matches placeholders in a regex-escaped string. Timestamps embedded in a string are not compared. */
const PLACEHOLDER_PATTERN = /<(?:\w+(?::\d+)?|t(?:\\\+|-)[\w\\.]+)>/g

export class RecordingComparison {
  readonly differences: string[] = []
  private readonly bindings = new Map<string, string>()
  private epoch: number | undefined
  private readonly withManagers: boolean

  /** @param withManagers Whether to compare `managedFields`. */
  constructor(withManagers = false) {
    this.withManagers = withManagers
  }

  /**
   * Replaces the placeholders in a request with their bound values. Unbound cluster IPs and node ports get arbitrary
   * values.
   */
  fillPlaceholders<T>(value: T): T {
    const text = JSON.stringify(value)
    if (text === undefined) return value
    return JSON.parse(
      text
        .replace(/<clusterip:(\d+)>/g, (placeholder, n) => this.bindings.get(placeholder) ?? `10.96.77.${n}`)
        .replace(/"<nodeport:(\d+)>"/g, (placeholder, n) => this.bindings.get(placeholder.slice(1, -1)) ?? `3177${n}`)
        .replace(/<(?:uid|rv|continue|rand|jwt):\d+>/g, (placeholder) => this.bindings.get(placeholder) ?? placeholder)
        .replace(/<t([+-]\d+)s>/g, (placeholder, seconds) => this.formatTimestamp(Number(seconds)) ?? placeholder),
    )
  }

  private formatTimestamp(seconds: number): string | undefined {
    return this.epoch === undefined ? undefined : formatRfc3339(this.epoch + seconds * 1_000)
  }

  compare(expected: unknown, actual: unknown, path = ''): void {
    if (typeof expected === 'string') return this.compareString(expected, actual, path)
    if (typeof expected !== 'object' || expected === null) return this.compareValue(expected, actual, path)
    if (typeof actual !== 'object' || actual === null || Array.isArray(expected) !== Array.isArray(actual)) {
      return this.compareValue(expected, actual, path)
    }
    const [expectedFields, actualFields] = [expected as Record<string, unknown>, actual as Record<string, unknown>]
    if (expectedFields['items'] === '<0>') return
    for (const key of new Set([...Object.keys(expectedFields), ...Object.keys(actualFields)])) {
      if (
        (key === 'managedFields' && !this.withManagers) ||
        (actualFields[key] === undefined && expectedFields[key] === undefined)
      )
        continue
      this.compare(expectedFields[key], actualFields[key], `${path}.${key}`)
    }
  }

  private compareValue(expected: unknown, actual: unknown, path: string): void {
    if (expected !== actual) this.differences.push(`${path}: ${JSON.stringify(expected)} ≠ ${JSON.stringify(actual)}`)
  }

  private compareString(expected: string, actual: unknown, path: string): void {
    if (/^<(pem|ok|long|list|created|0)>$/.test(expected)) return
    if (/^<t[+-].*>$/.test(expected)) return this.compareTime(expected, actual, path)
    if (!/<\w+([:+-][\w.]+)?>/.test(expected)) return this.compareValue(expected, actual, path)
    const placeholders: string[] = []
    const pattern = expected.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(PLACEHOLDER_PATTERN, (placeholder) => {
      placeholders.push(placeholder)
      return placeholder.startsWith('<rand') ? '([a-z0-9]{5})' : '(.+?)'
    })
    const match = new RegExp(`^${pattern}$`).exec(String(actual))
    if (match === null) return this.compareValue(expected, actual, path)
    for (const [i, placeholder] of placeholders.entries()) {
      const value = match[i + 1] as string
      const boundValue = placeholder.includes(':') ? this.bindings.get(placeholder) : undefined
      if (boundValue !== undefined && boundValue !== value)
        this.differences.push(`${path}: ${placeholder} was ${boundValue}, is ${value}`)
      this.bindings.set(placeholder, boundValue ?? value)
    }
  }

  private compareTime(expected: string, actual: unknown, path: string): void {
    const at = parseTime(String(actual))
    const seconds = Number(/^<t([+-][\d.]+)/.exec(expected)?.[1])
    this.epoch ??= at - seconds * 1_000
    if (!(Math.abs(at - this.epoch - seconds * 1_000) <= 1_500)) this.compareValue(expected, actual, path)
  }
}
