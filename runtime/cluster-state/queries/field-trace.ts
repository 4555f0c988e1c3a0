/**
 * Finds the fields that a failed condition reads from an API object or from an actor's context, so that the report can
 * show them. The condition gets a proxy in place of the data. For example, one that tests
 * `configMap.data.mode === 'safe'` is reported with `data.mode = "fast"`. A string that may be a credential is not
 * shown.
 */
import { isBuiltInGroup } from '#api/versions/other-releases'
import { hasCredentials, isCredentialName, USER_MAP_FIELDS } from '#base/credentials'
import { isPlainObject } from '../external-systems/copy-data.ts'

const MAX_FIELDS = 4
/** A longer string is not shortened, because the output filter would miss a part of a Secret value. */
const MAX_STRING_LENGTH = 80
/** Whether these hold a credential depends on a neighbouring field or argument. */
const UNNAMED_VALUE_PATH = /\]\.value$|\.(args|command)\[\d+\]$/
/** All other fields of the built-in kinds are Kubernetes' own. */
const USER_MAP_PATH = new RegExp(String.raw`(^|\.)(${USER_MAP_FIELDS.join('|')})\b`)
/** A report names the object anyway, so these are shown only if nothing else was read. */
const NAME_PATHS = ['metadata.name', 'metadata.namespace', 'name', 'namespace']

export interface TracedFields {
  /** Such as `data.mode = "fast"`. */
  readonly text: string
  /** Whether nothing was read but the name or the namespace. */
  readonly isOnlyName: boolean
}

export class FieldTrace {
  /** Stands in for the data, and records what is read from it. */
  readonly proxy: object
  /** Each field that is neither a map nor a list, by path, in the order of their last reads. */
  private readonly values = new Map<string, { readonly value: unknown; readonly isSensitive: boolean }>()
  /** Reading a field twice must give the same proxy, because a condition may compare the two. */
  private readonly proxies = new Map<string, object>()

  /** The map or list that was read last, unless a field has been read since. */
  private lastCollection: string | undefined
  private readonly onRead: () => void
  private readonly isOfBuiltInKind: boolean

  /** @param rootPath The name of the data itself, such as `context`. */
  constructor(data: object, rootPath: string, onRead: () => void) {
    this.onRead = onRead
    this.isOfBuiltInKind = rootPath === '' && isBuiltInObject(data)
    this.proxy = this.wrap(data, rootPath, false)
  }

  /** Describes the fields that were read last. Undefined if none was read. */
  describe(): TracedFields | undefined {
    const all = [...this.values]
    const withoutNames = all.filter(([path]) => !NAME_PATHS.includes(path))
    const isOnlyName = withoutNames.length === 0 && this.lastCollection === undefined
    const fields = (isOnlyName ? all : withoutNames).map(([path, { value, isSensitive }]) => {
      return `${path} = ${formatReadValue(value, isSensitive || UNNAMED_VALUE_PATH.test(path))}`
    })
    // A condition can decide on the mere presence of a map or a list.
    if (this.lastCollection !== undefined) fields.push(this.lastCollection)
    if (fields.length === 0) return undefined
    const omitted = fields.length > MAX_FIELDS ? ['…'] : []
    return { text: [...omitted, ...fields.slice(-MAX_FIELDS)].join(', '), isOnlyName }
  }

  /** Records the read of a field of the data's summary, such as a pod's `restarts`, and returns its stand-in. */
  readSummaryField(field: string, value: unknown): unknown {
    return this.readField('', field, value, false)
  }

  private readField(path: string, key: string, value: unknown, isSecret: boolean): unknown {
    const fieldPath = appendKey(path, key)
    const isChosenByUser = !this.isOfBuiltInKind || USER_MAP_PATH.test(path)
    const isSensitive = isSecret || (isChosenByUser && isCredentialName(key))
    this.onRead()
    if (typeof value === 'object' && value !== null) {
      this.lastCollection = `${fieldPath} = ${Array.isArray(value) ? '[…]' : '{…}'}`
      return this.wrap(value, fieldPath, isSensitive)
    }
    this.addValue(fieldPath, value, isSensitive && isChosenByUser)
    return value
  }

  private addValue(path: string, value: unknown, isSensitive: boolean): void {
    this.values.delete(path)
    this.values.set(path, { value, isSensitive })
    this.lastCollection = undefined
  }

  private wrap(data: object, path: string, isInSecret: boolean): object {
    // The methods of an instance of a class, such as a Map, do not work on a proxy.
    if (!Array.isArray(data) && !isPlainObject(data)) {
      this.addValue(path, data, isInSecret)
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
        return this.readField(path, key, value, isSecret)
      },
    })
    this.proxies.set(path, proxy)
    return proxy
  }
}

function isBuiltInObject({ apiVersion }: { readonly apiVersion?: string }): boolean {
  return apiVersion !== undefined && (apiVersion === 'v1' || isBuiltInGroup(apiVersion.replace(/\/.*/, '')))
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
