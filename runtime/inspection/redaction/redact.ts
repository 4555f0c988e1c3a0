/**
 * Keeps Secret values and other credentials out of traces and other output, which people share. A redactor learns them
 * from the objects that it is shown, and then hides them wherever they appear:
 *
 * ```ts
 * const redactor = new SecretRedactor()
 * redactor.learnObject({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { key: 'hunter42' } })
 * redactor.redactText('login with hunter42 failed') // 'login with <redacted> failed'
 * redactor.redactText('redis://:x@cache') // 'redis://:<redacted>@cache'
 * ```
 *
 * `findSecrets` has the four searches: for whole values in their usual encodings, for what is left of a shortened
 * value, for a number or a plain word beside its key, and for credentials that are recognized by their form, as in the
 * last line.
 */

import { base64 } from '@scure/base'
import { tryCall } from '#actor-model/base/try-call'
import { isRecord } from '#base/collections/records'
import { MIN_INDEXED_LENGTH, SubstringIndex, type TextRange } from '#base/collections/substring-index'
import type { Credential } from '#base/credential-settings'
import { encodeBase64 } from '#base/encoding/base64'
import type { ApiObject } from '#protocol/objects'
import { CREDENTIAL_HINT, findCredentialsByForm, HELM_RELEASE, listUrlPasswords } from './credential-forms.ts'
import { listAssignedCredentials, listInlineCredentials, listJsonCredentials } from './credential-values.ts'
import { listEmbeddedBase64, listEncodings, listHostForms } from './encodings.ts'
import { findNeighbourName, isOrdinaryWord, isPlainValue, isPortSetting, SettingIndex } from './ordinary-settings.ts'
import { listPlainCredentials } from './plain-credentials.ts'
import { isApplication, listPublicNames } from './public-names.ts'
import { trackUserFields } from './user-fields.ts'

export const REDACTED = '<redacted>'

/** Tools such as kubectl and kapp copy a whole Secret into an annotation, so only these annotations are kept. */
const PUBLIC_ANNOTATION = /^(kubernetes\.io\/service-account\.|meta\.helm\.sh\/)/
const OBJECT_REFERENCE = /^<[A-Z]\w* [\w./:-]+( @\d+)?>$/
/** Shorter values occur in too much unrelated text to be searched for. */
const MIN_SEARCHED_LENGTH = MIN_INDEXED_LENGTH
/** The simulator prints these values itself, as flags and statuses. Hiding one would only show that a Secret has it. */
const LITERAL = /^(true|false|null|undefined)$/i
/** Names that the simulator prints in any cluster. It fills the Secrets that it assumes with `placeholder`, and says so. */
const BUILT_IN_NAMES = ['placeholder', 'default', 'Pending', 'Running', 'Succeeded', 'Failed', 'Unknown']
/** Where Chai, vitest, node:assert, `util.inspect` or `JSON.parse` has shortened a string. The last two quote the rest. */
const ELLIPSIS = /…|['"`]\.{3}(?= \d+ more character| is not valid JSON)|(?<=, )\.{3}"|\.{3}/g
/** Beside an ellipsis, a part from the middle or the end of a value must have this length, or it is a coincidence. */
const MIN_FRAGMENT_LENGTH = 8
/** A value such as `test` is not searched for inside longer words, such as `latest`. */
const SHORT_WORD = /^[a-z]{1,7}$/
/** A line such as `spec:` in a file that is kept in a Secret. */
const YAML_SECTION = /^[a-zA-Z]+:$/
const NAMESPACE_NAME = /^[a-z\d-]{1,63}$/
/** The inspector finds objects and their states by these fields, so an identifier in one of them stays intact. */
const IDENTIFYING_FIELDS: ReadonlySet<string> = new Set([
  'name',
  'namespace',
  'generateName',
  'nodeName',
  'image',
  'kind',
  'uid',
  'phase',
  'status',
  'type',
  'reason',
])
const IDENTIFIER = /^[\w.:/-]+(@sha256:\w+)?$/

/** Under such a key, even a single word is a host name. */
const HOST_KEY = /host(name)?$/i
/** A key such as `password:abc` is a pair with the wrong separator. The API server quotes it as an invalid key. */
const VALUE_IN_KEY = /(?<=[:=\s]).+/s

/** What a redactor knows, in a form that can be sent to another thread. */
export interface RedactorState {
  readonly secrets: readonly string[]
  readonly names: readonly string[]
  readonly settings: readonly string[]
}

/** Remembers secret values through its `learn…` and `add…` methods, and hides them through its `redact…` methods. */
export class SecretRedactor {
  /** The texts to hide. Each encoding of a value is an entry of its own. */
  private readonly values = new SubstringIndex()
  /** The values, in base64, whose encodings are all known. */
  private readonly learned = new Set<string>()
  /** The credentials outside Secrets whose encodings are all known. */
  private readonly learnedCredentials = new Set<string>()
  /** The values that are hidden only beside their keys. */
  private readonly settings = new SettingIndex()
  /** The names that stay visible even if a Secret has the same text; see `addPublicName`. */
  private readonly publicNames = new SubstringIndex()
  /** The names of workloads and accounts. A value that is a part of one becomes a public name itself. */
  private readonly applicationNames: Set<string>
  /** The values that may have been shortened, by the text around the ellipsis. A trace repeats the same few. */
  private readonly fragmentCandidates = new Map<string, readonly string[]>()

  /** @param parent The new redactor starts with a copy of what this one knows. */
  constructor(parent?: SecretRedactor) {
    this.applicationNames = new Set(parent?.applicationNames)
    this.settings.merge(parent?.settings.all ?? [])
    for (const name of parent?.publicNames.all ?? [...BUILT_IN_NAMES, REDACTED]) this.addPublicName(name)
    for (const value of parent?.values.all ?? []) this.addValue(value)
  }

  /** The values, and the public names that contain one. */
  get state(): RedactorState {
    const names = [...this.publicNames.all].filter((name) => this.values.find(name).length > 0)
    return { secrets: [...this.values.all], names, settings: [...this.settings.all] }
  }

  merge({ secrets, names, settings }: RedactorState): void {
    for (const secret of secrets) this.addValue(secret)
    for (const name of names) this.addPublicName(name)
    this.settings.merge(settings)
  }

  addValue(value: string): void {
    if (LITERAL.test(value) || isOrdinaryWord(value)) return
    this.values.add(value)
    if (this.isPartOfApplicationName(value)) this.addPublicName(value)
    this.fragmentCandidates.clear()
  }

  /** Exempts a name from {@link redactText}. Redacting a StatefulSet `postgres` would only reveal the value. */
  addPublicName(name: string): void {
    this.publicNames.add(name)
  }

  learnNames(object: ApiObject): void {
    for (const name of listPublicNames(object)) this.addPublicName(name)
    if (!isApplication(object)) return
    const { name } = object.metadata
    this.applicationNames.add(name)
    for (const { start, end } of this.values.find(name)) this.addPublicName(name.slice(start, end))
  }

  private isPartOfApplicationName(text: string): boolean {
    for (const name of this.applicationNames) if (name.includes(text)) return true
    return false
  }

  /** Remembers an object's names, the values of a Secret, and the credentials among settings and Helm values. */
  learnObject(object: ApiObject): void {
    this.learnNames(object)
    this.learnCredentials(listPlainCredentials(object))
    for (const value of listInlineCredentials(object)) this.learnValue(value)
    if (object.kind !== 'Secret') return
    const { data, stringData } = object as SecretValues
    for (const key of Object.keys({ ...data, ...stringData })) this.addValue(VALUE_IN_KEY.exec(key)?.[0].trim() ?? '')
    for (const [key, encoded] of Object.entries(data ?? {}))
      if (!isHelmRelease(key, encoded)) this.learnEntry(key, decodeText(String(encoded)), String(encoded))
    for (const [key, text] of Object.entries(stringData ?? {})) this.learnEntry(key, String(text))
  }

  /** Remembers credentials that are in no Secret. A number or a plain word will be hidden only beside its key. */
  learnCredentials(credentials: readonly Credential[]): void {
    for (const [name, value] of credentials) {
      if (isPlainValue(value)) this.settings.add(name, value)
      else if (!this.learnedCredentials.has(value)) {
        this.learnedCredentials.add(value)
        this.addEncodings(value)
      }
    }
  }

  private learnEntry(key: string, text: string, encoded = encodeBase64(text)): void {
    const value = text.trim()
    if (isPublicEntry(key, value)) return
    const isPort = isPortSetting(key, value)
    if (isPort || isOrdinaryWord(value)) this.settings.add(key, value)
    if (HOST_KEY.test(key)) this.addValue(value.toLowerCase())
    // A port does not become a public name, because another key may have the same digits as a PIN.
    if (isPort) this.addValue(encoded)
    else this.learnValue(text, encoded)
  }

  /** Remembers a value in the encodings in which it may be printed. */
  learnValue(text: string, encoded = encodeBase64(text)): void {
    if (this.learned.has(encoded)) return
    this.learned.add(encoded)
    this.addValue(encoded)
    // A program parses a URL or a document, and may print the credential alone.
    const credentials = [...listUrlPasswords(text), ...listJsonCredentials(text), ...listAssignedCredentials(text)]
    for (const part of new Set([text, ...credentials])) this.addEncodings(part)
  }

  private addEncodings(text: string): void {
    const lines = text.split('\n').map((each) => each.trim())
    // A shell collapses the whitespace in an unquoted `$VALUE`.
    const collapsed = [...lines, text.trim()].map((each) => each.replaceAll(/[ \t\n]+/g, ' '))
    for (const line of new Set([...lines, ...collapsed])) {
      if (line.length < MIN_SEARCHED_LENGTH) continue
      const isSectionOfFile = line !== text.trim() && YAML_SECTION.test(line)
      if (isSectionOfFile) continue
      for (const form of [...listEncodings(line), ...listHostForms(line)]) this.addValue(form)
    }
    if (!text.trim().includes('\n')) for (const form of listEmbeddedBase64(text.trim())) this.addValue(form)
  }

  readonly redactText = (text: string): string => replaceRanges(text, this.findSecrets(text), () => REDACTED)

  /** Returns the parts of a text that must be hidden, in no particular order. */
  findSecrets(text: string): TextRange[] {
    return [
      ...this.findValues(text),
      ...this.findFragments(text),
      ...this.settings.find(text),
      ...findCredentialsByForm(text),
    ]
  }

  /** A value that reaches beyond a name, such as a URL with the name of a Service in it, is hidden as a whole. */
  private findValues(text: string): TextRange[] {
    const values = this.values.find(text).filter((range) => !isInsideWord(text, range))
    if (values.length === 0) return values
    // For each position of the text, this holds the furthest end of the public names that cover it, or 0.
    const nameEnds = new Uint32Array(text.length)
    for (const name of this.publicNames.find(text)) {
      if (isInsideWord(text, name)) continue
      for (let i = name.start; i < name.end; i++) nameEnds[i] = Math.max(nameEnds[i] ?? 0, name.end)
    }
    return values.filter(({ start, end }) => end > (nameEnds[start] ?? 0))
  }

  /** Finds what remains of the values that were shortened, which no search for a whole value would match. */
  private findFragments(text: string): TextRange[] {
    const hasEllipsis = text.includes('…') || text.includes('...')
    if (!hasEllipsis || this.values.all.size === 0) return []
    const fragments = [...text.matchAll(ELLIPSIS)].flatMap(({ 0: ellipsis, index }) => {
      const end = index + ellipsis.length
      const before = text.slice(Math.max(0, index - MIN_SEARCHED_LENGTH), index)
      const after = text.slice(end, end + MIN_SEARCHED_LENGTH)
      return this.listFragmentCandidates(before, after)
        .filter((value) => !this.publicNames.all.has(value))
        .flatMap((value) => [...findFragmentsBefore(text, index, value), ...findFragmentsAfter(text, end, value)])
    })
    return fragments.filter(({ start, end }) => {
      const fragment = text.slice(start, end)
      if (fragment.length < MIN_SEARCHED_LENGTH) return true
      return !this.publicNames.all.has(fragment) && !this.isPartOfApplicationName(fragment)
    })
  }

  /**
   * Lists the values that may match the characters around an ellipsis. This only saves time: a fragment of fewer than
   * four characters counts only after a quote, so without a quote, a value must contain `before` or `after`.
   */
  private listFragmentCandidates(before: string, after: string): readonly string[] {
    const key = `${before}…${after}`
    const parts = [before, after].filter((part) => part.length === MIN_SEARCHED_LENGTH)
    const mayMatch = (value: string): boolean => before.includes("'") || parts.some((part) => value.includes(part))
    const candidates = this.fragmentCandidates.get(key) ?? [...this.values.all].filter(mayMatch)
    this.fragmentCandidates.set(key, candidates)
    return candidates
  }

  /**
   * Whether a string of JSON data is a value that is hidden only beside this key.
   *
   * @param holder The object or list that has the field.
   */
  isSetting(key: string, text: string, holder: object = {}): boolean {
    return this.settings.hasField(key, text, findNeighbourName(holder, key))
  }

  /** Like {@link findSecrets}, for a string of JSON data. */
  findFieldSecrets(key: string, text: string, holder?: object): TextRange[] {
    return this.isSetting(key, text, holder) ? [{ start: 0, end: text.length }] : this.findSecrets(text)
  }

  /** Redacts a string of JSON data. */
  redactField(key: string, text: string, holder?: object): string {
    return replaceRanges(text, this.findFieldSecrets(key, text, holder), () => REDACTED)
  }

  /**
   * Redacts the strings in a JSON document.
   *
   * @param keptFields An identifier under one of these keys stays intact, unless a user has chosen the key.
   */
  redactJson(json: string, keptFields = IDENTIFYING_FIELDS): string {
    if (this.values.all.size + this.settings.all.size === 0 && !CREDENTIAL_HINT.test(json)) return json
    // Escapes can hide a match in the serialized form.
    if (!json.includes('\\') && this.findSecrets(json).length === 0) return json
    const replacer = trackUserFields((key, item, isUserField, holder) => {
      if (Array.isArray(item)) return item.map((each) => this.redactItemName(each))
      if (typeof item !== 'string' || OBJECT_REFERENCE.test(item)) return item
      const isKept = !isUserField && keptFields.has(key) && IDENTIFIER.test(item)
      return isKept ? item : this.redactField(key, item, holder)
    })
    return JSON.stringify(JSON.parse(json), replacer)
  }

  /** The name of a list's item appears in field paths. The inspector needs only those of objects and containers. */
  private redactItemName(item: unknown): unknown {
    if (!isRecord(item) || typeof item['name'] !== 'string') return item
    const isObjectOrContainer = 'kind' in item || 'image' in item
    return isObjectOrContainer ? item : { ...item, name: this.redactText(item['name']) }
  }

  /** Redacts JSON data whose shape the user has chosen. No field is exempt, and keys and numbers are searched too. */
  redactRecord(record: Readonly<Record<string, unknown>>): Record<string, unknown> {
    const entries = Object.entries(record).map(([key, value]) => [
      this.redactText(key),
      this.redactUserData(value, key, record),
    ])
    return Object.fromEntries(entries)
  }

  /** Like {@link redactRecord}, for JSON data of any type. */
  redactUserData(value: unknown, key = '', holder?: object): unknown {
    if (Array.isArray(value)) return value.map((item, i) => this.redactUserData(item, String(i), value))
    if (isRecord(value)) return this.redactRecord(value)
    if (typeof value === 'string') return this.redactField(key, value, holder)
    const redacted = this.redactText(String(value))
    return redacted === String(value) ? value : redacted
  }

  /** Redacts the strings in JSON data. */
  redactData<T>(data: T): T {
    if (data === undefined) return data
    const json = JSON.stringify(data)
    const redacted = this.redactJson(json)
    return redacted === json ? data : JSON.parse(redacted)
  }
}

let testRedactorSource = (): SecretRedactor | undefined => undefined

/** Only Node.js can follow a test across an `await`, so the output filter says which test is running. */
export function setTestRedactorSource(find: typeof testRedactorSource): void {
  testRedactorSource = find
}

/** Returns the redactor of the running test or command, if there is one. */
export const findTestRedactor = (): SecretRedactor | undefined => testRedactorSource()

/** Returns a Secret without its values, however short they are. Other objects pass through. */
export function omitSecretValues(object: ApiObject): ApiObject {
  if (object.kind !== 'Secret') return object
  const { data = {}, stringData } = object as SecretValues
  const redactValues = (values: object | null) =>
    Object.fromEntries(Object.keys(values ?? {}).map((key) => [key, REDACTED]))
  const annotations = Object.entries(object.metadata.annotations ?? {}).map(([key, value]) => [
    key,
    PUBLIC_ANNOTATION.test(key) ? value : REDACTED,
  ])
  return {
    ...object,
    metadata: { ...object.metadata, ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }) },
    data: redactValues(data),
    ...(stringData !== undefined && { stringData: redactValues(stringData) }),
  } as ApiObject
}

export type SecretValues = Partial<Record<'data' | 'stringData', Readonly<Record<string, unknown>>>>

/** A ServiceAccount token Secret has these entries. */
const isPublicEntry = (key: string, value: string): boolean =>
  key === 'ca.crt' || (key === 'namespace' && NAMESPACE_NAME.test(value))

/** Each write of a release has a new value of up to a megabyte, so it is recognized by its form instead of being kept. */
const isHelmRelease = (key: string, encoded: unknown): boolean =>
  key === 'release' && String(encoded).replace(HELM_RELEASE, '') === ''

function isInsideWord(text: string, { start, end }: TextRange): boolean {
  const neighbours = `${text[start - 1] ?? ''}${text[end] ?? ''}`
  return SHORT_WORD.test(text.slice(start, end)) && /[a-z]/i.test(neighbours)
}

/** Ranges that touch or overlap are replaced as one. */
export function replaceRanges(text: string, ranges: TextRange[], replace: (found: string) => string): string {
  const merged: { start: number; end: number }[] = []
  for (const { start, end } of ranges.sort((a, b) => a.start - b.start)) {
    const last = merged.at(-1)
    if (last !== undefined && start <= last.end) last.end = Math.max(last.end, end)
    else merged.push({ start, end })
  }
  let result = ''
  let position = 0
  for (const { start, end } of merged) {
    result += text.slice(position, start) + replace(text.slice(start, end))
    position = end
  }
  return result + text.slice(position)
}

/** Finds the parts of `value` that end at `end`. */
function* findFragmentsBefore(text: string, end: number, value: string): Generator<TextRange> {
  for (const last of findOccurrences(value, text[end - 1])) {
    let length = 1
    while (length <= last && value[last - length] === text[end - 1 - length]) length++
    const start = end - length
    const isPrefix = length === last + 1
    // Chai leaves as little as one character of a string in an array or object.
    const isWholeString = text[start - 1] === "'" && text[end] === '…'
    const isTellingPrefix = isPrefix && (length >= MIN_SEARCHED_LENGTH || isWholeString)
    if (length >= MIN_FRAGMENT_LENGTH || isTellingPrefix) yield { start, end }
  }
}

/** Finds the parts of `value` that begin at `start`. */
function* findFragmentsAfter(text: string, start: number, value: string): Generator<TextRange> {
  for (const first of findOccurrences(value, text[start])) {
    let length = 1
    while (first + length < value.length && value[first + length] === text[start + length]) length++
    const isSuffix = first + length === value.length
    if (length >= (isSuffix ? MIN_SEARCHED_LENGTH : MIN_FRAGMENT_LENGTH)) yield { start, end: start + length }
  }
}

function* findOccurrences(text: string, part: string | undefined): Generator<number> {
  if (part === undefined) return
  for (let i = text.indexOf(part); i >= 0; i = text.indexOf(part, i + 1)) yield i
}

function decodeText(encoded: string): string {
  // A value that is not valid base64 is searched for as it is.
  return tryCall(() => new TextDecoder().decode(base64.decode(encoded.replaceAll(/\s/g, '')))) ?? ''
}
