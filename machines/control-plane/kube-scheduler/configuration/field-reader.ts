/** Reads user-supplied configuration field by field, collecting validation errors with their paths. */
import { isRecord } from '#base/collections/records'

export interface ConfigFieldProblem {
  /** The field path, such as `profiles[0].pluginConfig[1].args.hardPodAffinityWeight`. Empty for the document root. */
  readonly path: string
  readonly message: string
}
export const formatConfigProblem = ({ path, message }: ConfigFieldProblem): string =>
  path === '' ? message : `${path}: ${message}`

/** A configuration value with its path. Accessors return the fallback if the value is absent or has the wrong type. */
export class ConfigFieldReader {
  readonly path: string
  readonly value: unknown
  private readonly problems: ConfigFieldProblem[]

  constructor(value: unknown, problems: ConfigFieldProblem[], path = '') {
    this.value = value
    this.problems = problems
    this.path = path
  }

  get isPresent(): boolean {
    return this.value !== undefined && this.value !== null
  }

  /** Returns a reader for a child field, which is absent if this value is not an object. */
  get(key: string): ConfigFieldReader {
    const child = isRecord(this.value) ? this.value[key] : undefined
    return new ConfigFieldReader(child, this.problems, this.path === '' ? key : `${this.path}.${key}`)
  }

  /** Returns a reader for each list item, or an empty array if the value is absent. */
  items(): readonly ConfigFieldReader[] {
    if (!this.isPresent) return []
    if (!Array.isArray(this.value)) return this.reportError('expected a list') ?? []
    return this.value.map((item, i) => new ConfigFieldReader(item, this.problems, `${this.path}[${i}]`))
  }

  string(fallback: string): string {
    if (!this.isPresent) return fallback
    return typeof this.value === 'string' ? this.value : (this.reportError('expected a string') ?? fallback)
  }

  integer(fallback: number): number {
    if (!this.isPresent) return fallback
    return Number.isInteger(this.value) ? (this.value as number) : (this.reportError('expected an integer') ?? fallback)
  }

  number(fallback: number): number {
    if (!this.isPresent) return fallback
    return typeof this.value === 'number' ? this.value : (this.reportError('expected a number') ?? fallback)
  }

  boolean(fallback: boolean): boolean {
    if (!this.isPresent) return fallback
    return typeof this.value === 'boolean' ? this.value : (this.reportError('expected true or false') ?? fallback)
  }

  /** Reports every field that is not in `keys`, as strict decoding does. */
  rejectUnknownFields(...keys: readonly string[]): this {
    if (this.isPresent && !isRecord(this.value)) this.reportError('expected an object')
    for (const key of Object.keys(isRecord(this.value) ? this.value : {}))
      if (!keys.includes(key)) this.get(key).reportError(`unknown field "${this.get(key).path}"`)
    return this
  }

  reportInvalid(message: string): undefined {
    return this.reportError(`Invalid value: ${JSON.stringify(this.value ?? null)}: ${message}`)
  }

  integerInRange(min: number, max: number, message: string, fallback: number): number {
    const number = this.integer(fallback)
    if (number < min || number > max) this.reportError(`Invalid value: ${number}: ${message}`)
    return number
  }

  oneOf<T extends string>(allowed: readonly T[], fallback: T): T {
    const text = this.string(fallback)
    if (!(allowed as readonly string[]).includes(text))
      this.reportError(
        `Unsupported value: "${text}": supported values: ${allowed.map((option) => `"${option}"`).join(', ')}`,
      )
    return text as T
  }

  reportError(message: string): undefined {
    this.problems.push({ path: this.path, message })
    return undefined
  }
}
