/** Keeps the values of `--set` that reach a Secret out of the config file, which a team commits. */

import { tryCall } from '#actor-model/base/try-call'
import { PLACEHOLDER_VALUE } from '#manifests/placeholders'
import type { ApiObject, Secret } from '#protocol/objects'
import { redactHelmLine, splitSetArgument } from '#runtime/cluster/helm/credentials'
import { filterByKind } from './workloads.ts'

/** Two values that no chart contains. Each is a valid name, and valid Base64. */
const MARKER = 'orrerymarker'
const OTHER_MARKER = 'orreryothermarks'
const BASE64_WORD = /[\w+/-]{8,}/g
const SWITCH = /^(true|false|null|)$/
const NUMBER = /^[\d.]+$/

export interface SafeAssignments {
  /** One `KEY=VALUE` for each value. */
  readonly set: readonly string[]
  /** The keys whose values were replaced. */
  readonly hiddenKeys: readonly string[]
}

/**
 * Replaces each value that reaches a Secret, or that looks like a credential, with `placeholder`.
 *
 * @param render Returns the manifests for these assignments. It is called once, and up to three times for each value.
 */
export function hideSecretValues(
  given: readonly string[],
  render: (set: readonly string[]) => readonly ApiObject[],
): SafeAssignments {
  const assignments = given.flatMap(splitSetArgument)
  const toText = ([key, value]: readonly [string, string]) => (key === '' ? value : `${key}=${value}`)
  const original = assignments.map(toText)
  const secrets = filterByKind<Secret>(render(original), 'Secret')
  // A password may go to another kind of object, or into a hash with a random salt.
  const { credentials } = redactHelmLine(original.map((each) => `--set=${each}`))

  const isSecret = ([key, value]: readonly [string, string], index: number): boolean => {
    if (credentials.includes(value)) return true
    if (SWITCH.test(value)) return false
    // A chart may encode or hash a value, and a short one also occurs by chance, so the chart is asked where this key goes.
    const renderWith = (marker: string) => {
      const set = original.with(index, `${key}=${isList(value) ? `{${marker}}` : marker}`)
      return tryCall(() => filterByKind<Secret>(render(set), 'Secret'))
    }
    const marked = secrets.length > 0 ? renderWith(MARKER) : []
    if (marked === undefined) return !NUMBER.test(value) && listItems(value).some((item) => contains(secrets, item))
    if (contains(marked, MARKER)) return true
    const findChanges = (others: readonly Secret[]) =>
      listValues(marked).filter((each) => !listValues(others).includes(each))
    if (findChanges(secrets).length === 0) return false
    // A random password differs in every rendering, whatever the key is set to.
    const random = findChanges(renderWith(MARKER) ?? [])
    return findChanges(renderWith(OTHER_MARKER) ?? marked).some((each) => !random.includes(each))
  }
  const hidden = assignments.filter(isSecret)
  const set = assignments.map((each) => toText(hidden.includes(each) ? [each[0], pickStandIn(each[1], secrets)] : each))
  return { set, hiddenKeys: hidden.map(([key]) => key) }
}

const isList = (value: string): boolean => /^\{.*\}$/s.test(value)

const listItems = (value: string): string[] =>
  (isList(value) ? value.slice(1, -1).split(/(?<!\\),/) : [value]).map((item) => item.replaceAll(/\\(.)/gs, '$1'))

const listValues = (secrets: readonly Secret[]): string[] =>
  secrets.flatMap(({ data, stringData }) => Object.values({ ...data, ...stringData }).map(String))

/** Returns what the words of a text would mean as Base64. */
const decodeWords = (text: string): string[] =>
  (text.match(BASE64_WORD) ?? []).map((word) => Buffer.from(word, 'base64').toString())

/**
 * Whether a Secret has the text as it is, or as a chart would escape it for a URL or for JSON. Base64 is decoded twice,
 * because the login in a `.dockerconfigjson` is encoded twice.
 */
function contains(secrets: readonly Secret[], text: string): boolean {
  const forms = [text, encodeURIComponent(text), JSON.stringify(text).slice(1, -1)]
  const written = listValues(secrets)
  const decoded = written.map((value) => Buffer.from(value, 'base64').toString())
  const values = [...written, ...decoded].flatMap((value) => [value, ...decodeWords(value)])
  return values.some((value) => forms.some((form) => value.includes(form)))
}

function pickStandIn(value: string, secrets: readonly Secret[]): string {
  if (isList(value)) return `{${PLACEHOLDER_VALUE}}`
  const isEncoded = secrets.some(({ data }) => Object.values(data ?? {}).includes(value))
  return isEncoded ? Buffer.from(PLACEHOLDER_VALUE).toString('base64') : PLACEHOLDER_VALUE
}
