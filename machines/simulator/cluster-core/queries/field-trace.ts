/** Finds the fields that a failed condition reads from a plain API object. */
import { hasCredentials, SENSITIVE_NAME } from '#base/credentials'
import type { ApiObject } from '#protocol/objects'

const MAX_FIELDS = 4
/** A longer string is not shortened, because the output filter would miss a part of a Secret value. */
const MAX_STRING_LENGTH = 80
/** Whether these hold a credential depends on a neighbouring field or argument. */
const UNNAMED_VALUE_PATH = /\]\.value$|\.(args|command)\[\d+\]$/

export class FieldTrace {
  /** Stands in for the object, and records what is read from it. */
  readonly proxy: ApiObject
  private readonly isSecret: boolean
  /** The text for each field that is neither a map nor a list, by path. */
  private readonly values = new Map<string, string>()

  constructor(object: ApiObject) {
    this.isSecret = object.kind === 'Secret'
    this.proxy = this.wrap(object, '') as ApiObject
  }

  /** Describes the fields that were read last, such as `data.mode = "fast"`. Empty if none was read. */
  describe(): string {
    const fields = [...this.values].map(([path, value]) => `${path} = ${value}`)
    const omitted = fields.length > MAX_FIELDS ? ['…'] : []
    return [...omitted, ...fields.slice(-MAX_FIELDS)].join(', ')
  }

  private wrap(object: object, path: string): object {
    // The proxy of a frozen object could not return proxies for its fields.
    const copy = Array.isArray(object) ? [...object] : { ...object }
    return new Proxy(copy, {
      get: (target, key) => {
        const value: unknown = Reflect.get(target, key)
        if (typeof key === 'symbol' || typeof value === 'function' || key === 'toJSON') return value
        const fieldPath = appendKey(path, key)
        if (typeof value === 'object' && value !== null) return this.wrap(value, fieldPath)
        this.values.set(fieldPath, this.formatValue(fieldPath, key, value))
        return value
      },
    })
  }

  private formatValue(path: string, key: string, value: unknown): string {
    if (typeof value !== 'string') return String(value)
    if (value.length > MAX_STRING_LENGTH) return '(too long to show)'
    const isSensitiveField = this.isSecret || SENSITIVE_NAME.test(key) || UNNAMED_VALUE_PATH.test(path)
    if (isSensitiveField || hasCredentials(value)) return '(not shown: may be secret)'
    return JSON.stringify(value)
  }
}

function appendKey(path: string, key: string): string {
  if (/^\d+$/.test(key)) return `${path}[${key}]`
  if (!/^\w+$/.test(key)) return `${path}[${JSON.stringify(key)}]`
  return path === '' ? key : `${path}.${key}`
}
