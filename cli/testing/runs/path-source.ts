/** Writes a model's path as source code. */
import { inspect } from 'node:util'
import { hasPlainPrototype } from '#actor-model/base/plain-data'
import { listGeneratorOptions, type ParsedModelTest } from '#runtime/testing/model/options/test-options'
import type { PlannedPath } from '#runtime/testing/model/paths/path'

/** Returns a value for the option `paths`. A comment names the test's options that a list of paths does not allow. */
export function formatPathSource(test: ParsedModelTest, path: PlannedPath): string {
  const source = toSource([path.slice(1).map(({ event }) => event)])
  const options = listGeneratorOptions(test)
  return options.length === 0 ? source : `${source} /* Remove these options: ${options.join(', ')}. */`
}

function toSource(value: unknown): string {
  if (typeof value === 'function' || typeof value === 'symbol') return formatPlaceholder(typeof value)
  if (typeof value !== 'object' || value === null || value instanceof RegExp)
    return inspect(value, { maxStringLength: Infinity, breakLength: Infinity })
  if (Array.isArray(value)) return `[${value.map(toSource).join(', ')}]`
  if (value instanceof Date) return `new Date(${value.getTime()})`
  if (value instanceof Map) return `new Map(${toSource([...value])})`
  if (value instanceof Set) return `new Set(${toSource([...value])})`
  if (!hasPlainPrototype(value)) return formatPlaceholder('class instance')
  const fields = Object.entries(value).map(([key, field]) => `${formatKey(key)}: ${toSource(field)}`)
  return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`
}

const formatKey = (key: string): string => (/^[a-z$][\w$]*$/i.test(key) ? key : `[${toSource(key)}]`)

/** The name is not declared, so that the test cannot run with another payload than the one that was tried. */
const formatPlaceholder = (kind: string): string => `REPLACE_ME /* with the sample's ${kind} */`
