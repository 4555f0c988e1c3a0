/** Keeps Secret values and tokens out of traces and other output, which people share. */
import { base64 } from '@scure/base'
import { encodeBase64 } from '#base/encoding/base64'
import type { ApiObject } from '#protocol/objects'

export const REDACTED = '<redacted>'

/** Tools such as kubectl and kapp copy a whole Secret into an annotation, so only these annotations are kept. */
const PUBLIC_ANNOTATION = /^(kubernetes\.io\/service-account\.|meta\.helm\.sh\/)/
const OBJECT_REFERENCE = /^<[A-Z]\w* [\w./:-]+( @\d+)?>$/
const JSON_WEB_TOKEN = /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/g
/** The value of a Helm release's Secret: a gzip stream in base64, which the API encodes once more. */
const HELM_RELEASE = /(?:H4sIA|SDRzSU)[A-Za-z\d+/]{20,}={0,2}/g
/** Shorter values occur in too much unrelated text to be searched for. */
const MIN_SEARCHED_LENGTH = 4
/** The simulator prints these values itself, as flags and statuses. Hiding one would only show that a Secret has it. */
const LITERAL = /^(true|false|null|undefined)$/i
/** Names that the simulator prints in any cluster. It fills the Secrets that it assumes with `placeholder`, and says so. */
const BUILT_IN_NAMES = ['placeholder', 'default', 'Pending', 'Running', 'Succeeded', 'Failed', 'Unknown']
/** Where Chai, vitest, node:assert or `util.inspect` has shortened a string. The last puts its quote first. */
const ELLIPSIS = /…|['"`]\.{3}(?= \d+ more character)|\.{3}/g
/** Beside an ellipsis, a part from the middle or the end of a value must have this length, or it is a coincidence. */
const MIN_FRAGMENT_LENGTH = 8
/** A value such as `test` is not searched for inside longer words, such as `latest`. */
const SHORT_WORD = /^[a-z]{1,7}$/
/** A line such as `spec:` in a file that is kept in a Secret. */
const YAML_SECTION = /^[a-zA-Z]+:$/
/** The keys of a ServiceAccount token Secret that hold public information. */
const PUBLIC_KEYS = new Set(['namespace', 'ca.crt'])
/** A Secret often holds a user name such as `postgres`, which must not erase the names or states of objects. */
const IDENTIFYING_FIELDS = new Set([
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

/** A key such as `password:abc` is a pair with the wrong separator. The API server quotes it as an invalid key. */
const VALUE_IN_KEY = /(?<=[:=\s]).+/s

export class SecretRedactor {
  private readonly values = new Set<string>()
  /** The values, in base64, whose encodings are all known. */
  private readonly learned = new Set<string>()
  private readonly publicNames = new Set(BUILT_IN_NAMES)

  /** The values, and the public names that contain one. */
  get state(): { readonly secrets: readonly string[]; readonly names: readonly string[] } {
    const secrets = [...this.values]
    return { secrets, names: this.listNamesContaining(secrets) }
  }

  addValue(value: string): void {
    if (value.length >= MIN_SEARCHED_LENGTH && !LITERAL.test(value)) this.values.add(value)
  }

  /** Exempts a name from {@link redactText}. Redacting a StatefulSet `postgres` would only reveal the value. */
  addPublicName(name: string): void {
    this.publicNames.add(name)
  }

  /** Remembers the values of a Secret, in the encodings in which they may be printed. Ignores other objects. */
  learnSecret(object: ApiObject): void {
    if (object.kind !== 'Secret') return
    const { data, stringData } = object as SecretValues
    for (const key of Object.keys({ ...data, ...stringData })) this.addValue(VALUE_IN_KEY.exec(key)?.[0].trim() ?? '')
    for (const [key, encoded] of Object.entries(data ?? {}))
      if (!PUBLIC_KEYS.has(key) && !isHelmRelease(key, encoded))
        this.learnValue(decodeText(String(encoded)), String(encoded))
    for (const [key, text] of Object.entries(stringData ?? {}))
      if (!PUBLIC_KEYS.has(key)) this.learnValue(String(text), encodeBase64(String(text)))
  }

  private learnValue(text: string, encoded: string): void {
    if (this.learned.has(encoded)) return
    this.learned.add(encoded)
    this.addValue(encoded)
    const lines = text.split('\n').map((each) => each.trim())
    // A shell collapses the whitespace in an unquoted `$VALUE`.
    const collapsed = [...lines, text.trim()].map((each) => each.replaceAll(/[ \t\n]+/g, ' '))
    for (const line of new Set([...lines, ...collapsed])) {
      if (line.length < MIN_SEARCHED_LENGTH || (line !== text.trim() && YAML_SECTION.test(line))) continue
      const quoted = escapeJson(line)
      // `echo $VALUE | base64` encodes a line break too.
      const encodings = [encodeBase64(line), encodeBase64(`${line}\n`), encodeUrl(line)]
      // `util.inspect` escapes a backslash and at most the single quote. Chai escapes only that quote.
      const inspected = [quoted.replaceAll('\\"', '"'), quoted.replaceAll(/\\(["\\])/g, '$1')]
      const singleQuoted = inspected.map((each) => each.replaceAll("'", "\\'"))
      const escaped = [quoted, escapeJson(quoted), ...inspected, ...singleQuoted]
      for (const form of [line, ...escaped, ...encodings]) this.addValue(form)
    }
  }

  /** Returns a Secret without its values, and remembers them for {@link redactText}. Other objects pass through. */
  redactObject(object: ApiObject): ApiObject {
    if (object.kind !== 'Secret') return object
    this.learnSecret(object)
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

  redactText(text: string): string {
    const withoutTokens = text.replaceAll(JSON_WEB_TOKEN, REDACTED).replaceAll(HELM_RELEASE, REDACTED)
    const matches = [...this.values].filter((value) => text.includes(value))
    const fragments = this.findFragments(withoutTokens)
    if (matches.length + fragments.length === 0) return withoutTokens
    const names = this.listNamesContaining(matches).filter((name) => text.includes(name))
    const isSecret = new Uint8Array(withoutTokens.length)
    for (const value of matches) markOccurrences(withoutTokens, value, isSecret, 1)
    // Longer values, such as a URL with the name of a Service in it, must stay hidden as a whole.
    for (const name of [...names, REDACTED]) markOccurrences(withoutTokens, name, isSecret, 0)
    for (const value of matches)
      if (![...names, REDACTED].some((name) => name.includes(value))) markOccurrences(withoutTokens, value, isSecret, 1)
    for (const { start, end } of fragments) isSecret.fill(1, start, end)
    return withoutTokens.replaceAll(/./gs, (character, i: number) => {
      if (isSecret[i] === 0) return character
      return isSecret[i - 1] === 1 ? '' : REDACTED
    })
  }

  /** Finds what remains of the values that were shortened, which no search for a whole value would match. */
  private findFragments(text: string): Fragment[] {
    const fragments = [...text.matchAll(ELLIPSIS)].flatMap(({ 0: ellipsis, index }) => {
      const end = index + ellipsis.length
      const before = text.slice(Math.max(0, index - MIN_SEARCHED_LENGTH), index)
      const after = text.slice(end, end + MIN_SEARCHED_LENGTH)
      // This only saves time. A shorter fragment counts only after a quote.
      const mayMatch = (value: string): boolean =>
        before.includes("'") || value.includes(before) || value.includes(after)
      return [...this.values]
        .filter(mayMatch)
        .flatMap((value) => [...findFragmentsBefore(text, index, value), ...findFragmentsAfter(text, end, value)])
    })
    return fragments.filter(({ start, end }) => !this.publicNames.has(text.slice(start, end)))
  }

  private listNamesContaining(values: readonly string[]): string[] {
    return [...this.publicNames].filter((name) => values.some((value) => name.includes(value)))
  }

  /** Serializes a value as JSON, with its strings redacted. */
  stringify(value: unknown): string {
    const json = JSON.stringify(value)
    // Escapes can hide a match in the serialized form.
    if (!json.includes('\\') && this.redactText(json) === json) return json
    return JSON.stringify(value, (key, item: unknown) =>
      typeof item === 'string' && !IDENTIFYING_FIELDS.has(key) && !OBJECT_REFERENCE.test(item)
        ? this.redactText(item)
        : item,
    )
  }
}

type SecretValues = Partial<Record<'data' | 'stringData', Readonly<Record<string, unknown>>>>

/** Each write of a release has a new value of up to a megabyte, so it is recognized by its form instead of being kept. */
const isHelmRelease = (key: string, encoded: unknown): boolean =>
  key === 'release' && String(encoded).replace(HELM_RELEASE, '') === ''

/** `encodeURIComponent` rejects lone surrogates. */
const encodeUrl = (text: string): string => encodeURIComponent(text.replaceAll(/\p{Cs}/gu, ''))
const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1)

/** Sets `marks` wherever `part` occurs. Marking, unlike replacing, also covers values that overlap. */
function markOccurrences(text: string, part: string, marks: Uint8Array, mark: 0 | 1): void {
  const isShortWord = SHORT_WORD.test(part)
  for (const i of findOccurrences(text, part)) {
    const neighbours = `${text[i - 1] ?? ''}${text[i + part.length] ?? ''}`
    if (!isShortWord || !/[a-z]/i.test(neighbours)) marks.fill(mark, i, i + part.length)
  }
}

/** A range of a text, without its end. */
interface Fragment {
  readonly start: number
  readonly end: number
}

/** Finds the parts of `value` that end at `end`. */
function* findFragmentsBefore(text: string, end: number, value: string): Generator<Fragment> {
  for (const last of findOccurrences(value, text[end - 1])) {
    let length = 1
    while (length <= last && value[last - length] === text[end - 1 - length]) length++
    const start = end - length
    const isPrefix = length === last + 1
    // Chai leaves as little as one character of a string in an array or object.
    const isWholeString = text[start - 1] === "'" && text[end] === '…'
    if (length >= MIN_FRAGMENT_LENGTH || (isPrefix && (length >= MIN_SEARCHED_LENGTH || isWholeString)))
      yield { start, end }
  }
}

/** Finds the parts of `value` that begin at `start`. */
function* findFragmentsAfter(text: string, start: number, value: string): Generator<Fragment> {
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
  try {
    return new TextDecoder().decode(base64.decode(encoded.replaceAll(/\s/g, '')))
  } catch {
    // A value that is not valid base64 is searched for as it is.
    return ''
  }
}
