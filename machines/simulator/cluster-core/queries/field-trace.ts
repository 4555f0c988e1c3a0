/** Finds the fields that a failed condition reads from an API object or from an actor's context. */
import { hasCredentials, SENSITIVE_NAME } from '#base/credentials'
import { isPlainObject } from '../external-systems/copy-data.ts'

const MAX_FIELDS = 4
/** A longer string is not shortened, because the output filter would miss a part of a Secret value. */
const MAX_STRING_LENGTH = 80
/** Whether these hold a credential depends on a neighbouring field or argument. */
const UNNAMED_VALUE_PATH = /\]\.value$|\.(args|command)\[\d+\]$/
/** A report names the object anyway, so these are shown only if nothing else was read. */
const NAME_PATHS = ['metadata.name', 'metadata.namespace']

export class FieldTrace {
  /** Stands in for the data, and records what is read from it. */
  readonly proxy: object
  /** Each field that is neither a map nor a list, by path. */
  private readonly values = new Map<string, { readonly value: unknown; readonly isSensitive: boolean }>()
  /** Reading a field twice must give the same proxy, because a condition may compare the two. */
  private readonly proxies = new Map<string, object>()

  /** @param rootPath The name of the data itself, such as `context`. */
  constructor(data: object, rootPath = '') {
    this.proxy = this.wrap(data, rootPath, false)
  }

  /** Describes the fields that were read last, such as `data.mode = "fast"`. Empty if none was read. */
  describe(): string {
    const all = [...this.values]
    const withoutNames = all.filter(([path]) => !NAME_PATHS.includes(path))
    const fields = withoutNames.length > 0 ? withoutNames : all
    const shown = fields.slice(-MAX_FIELDS).map(([path, { value, isSensitive }]) => {
      return `${path} = ${formatReadValue(value, isSensitive || UNNAMED_VALUE_PATH.test(path))}`
    })
    const omitted = fields.length > MAX_FIELDS ? ['…'] : []
    return [...omitted, ...shown].join(', ')
  }

  private wrap(data: object, path: string, isInSecret: boolean): object {
    // The methods of an instance of a class, such as a Map, do not work on a proxy.
    if (!Array.isArray(data) && !isPlainObject(data)) {
      this.values.set(path, { value: data, isSensitive: isInSecret })
      return data
    }
    const known = this.proxies.get(path)
    if (known !== undefined) return known
    const isSecret = isInSecret || Reflect.get(data, 'kind') === 'Secret'
    // The proxy of a frozen object could not return proxies for its fields.
    const copy = Array.isArray(data) ? [...data] : { ...data }
    const proxy = new Proxy(copy, {
      get: (target, key) => {
        const value: unknown = Reflect.get(target, key)
        if (typeof key === 'symbol' || typeof value === 'function' || key === 'toJSON') return value
        const fieldPath = appendKey(path, key)
        const isSensitive = isSecret || SENSITIVE_NAME.test(key)
        if (typeof value === 'object' && value !== null) return this.wrap(value, fieldPath, isSensitive)
        this.values.set(fieldPath, { value, isSensitive })
        return value
      },
    })
    this.proxies.set(path, proxy)
    return proxy
  }
}

/** Formats a value for a report, or says why it is not shown. */
export function formatReadValue(value: unknown, isSensitive: boolean): string {
  if (typeof value === 'object' && value !== null) return '(not plain data)'
  if (typeof value !== 'string') return String(value)
  if (value.length > MAX_STRING_LENGTH) return '(too long to show)'
  if (isSensitive || hasCredentials(value)) return '(not shown: may be secret)'
  return JSON.stringify(value)
}

function appendKey(path: string, key: string): string {
  if (/^\d+$/.test(key)) return `${path}[${key}]`
  if (!/^\w+$/.test(key)) return `${path}[${JSON.stringify(key)}]`
  return path === '' ? key : `${path}.${key}`
}
