/** Tells the fields of Kubernetes and the simulator from those that users name, such as `name` in a ConfigMap's data. */
import { isObjectLike } from '#base/collections/records'
import { USER_MAP_FIELDS } from '#base/credentials'

const SELECTOR_FIELDS = ['matchLabels', 'nodeSelector', 'selector']
/** In a trace, these hold what a client sends or gets back, and an actor's context. */
const PAYLOAD_FIELDS = ['args', 'body', 'patches', 'result']
const USER_CONTENT_FIELDS = new Set([...USER_MAP_FIELDS, ...SELECTOR_FIELDS, 'stringData', ...PAYLOAD_FIELDS])
/** A custom resource shares only these with the built-in kinds. */
const STANDARD_FIELDS = new Set(['apiVersion', 'kind', 'metadata'])
/** The list of built-in groups needs the API's schemas, which `orrery --help` must not load with its output filter. */
const KUBERNETES_API_VERSION = /^(\w+\/|[\w.]+\.k8s\.io\/)?v\d\w*$/

/** Like a replacer of `JSON.stringify`. `isUserField` says that the key has only the meaning that a user has given it. */
type FieldReplacer = (key: string, value: unknown, isUserField: boolean, holder: object) => unknown

function isCustomResource(holder: object): boolean {
  const { apiVersion } = holder as { readonly apiVersion?: unknown }
  return typeof apiVersion === 'string' && 'metadata' in holder && !KUBERNETES_API_VERSION.test(apiVersion)
}

/** Returns a replacer for one call of `JSON.stringify`. */
export function trackUserFields(replace: FieldReplacer): (this: object, key: string, value: unknown) => unknown {
  const userContents = new Set<unknown>()
  return function (key, value) {
    const isUserField = userContents.has(this) || (!STANDARD_FIELDS.has(key) && isCustomResource(this))
    const replaced = replace(key, value, isUserField, this)
    if (isObjectLike(replaced) && (isUserField || USER_CONTENT_FIELDS.has(key))) userContents.add(replaced)
    return replaced
  }
}
