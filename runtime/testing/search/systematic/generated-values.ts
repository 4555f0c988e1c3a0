/** Finds generated values, such as passwords, which differ in each run, and learns which are copies of each other. */
import { decodeText, MIN_DISTINCTIVE_LENGTH } from '../secret-values.ts'

/** The constant parts of a text. A generated value fills the gap between each two consecutive parts. */
type Template = readonly string[]

/** A field whose value differs between the runs without faults. */
export interface GeneratedField {
  /** The object and the path, such as `Secret/default/db data.password`. */
  readonly fieldPath: string
  readonly template: Template
  /** The values of the field in each run. A run has several values if objects share a `generateName`. */
  readonly runs: readonly (readonly string[])[]
}

/** The ID of each object, by its present `resourceVersion`. */
export type ObjectsByVersion = ReadonlyMap<string, string>

/** The position of one generated value within the template of a field. */
interface TemplateSlot {
  readonly field: GeneratedField
  readonly index: number
}

export interface GeneratedValue extends TemplateSlot {
  readonly label: string
  /** The other generated values that this value equals or contains in every run without faults. */
  readonly sources: readonly GeneratedValue[]
  /** The object whose current `resourceVersion` equals this value in every run without faults. */
  readonly versionOf: string | undefined
}

export const PEM_BLOCK = /-----BEGIN [^-]+-----[^-]*-----END [^-]+-----/
const PEM_OR_ALPHANUMERIC_TOKEN = new RegExp(`${PEM_BLOCK.source}|[A-Za-z0-9]+`, 'g')
/** Matches a word. Only words count as a value's constant parts, since runs may share other characters by chance. */
export const WORD = /^([A-Z]?[a-z]{2,}([A-Z][a-z]+)*|[A-Z]{3,})$/
/** Matches small counters and Unix times. Two of these are often equal by chance, so neither counts as a copy. */
const COUNTER_OR_TIME = /^(\d{1,3}|1\d{9})$/

/** Infers a template from sample texts. The words and separators common to all samples become its constant parts. */
export function learnTemplate(texts: readonly string[]): Template {
  const words = texts.map((text) => [...text.matchAll(PEM_OR_ALPHANUMERIC_TOKEN)].filter(([token]) => WORD.test(token)))
  const vocabularies = words.map((matches) => new Set(matches.map(([word]) => word)))
  const shared = words.map((matches) => matches.filter(([word]) => vocabularies.every((each) => each.has(word))))
  if (shared[0]?.length === 0 || new Set(shared.map(String)).size > 1) return ['', '']
  const rows = texts.map((text, i) => {
    const cuts = [0, ...(shared[i] ?? []).flatMap((match) => [match.index, match.index + match[0].length])]
    return cuts.map((cut, j) => text.slice(cut, cuts[j + 1]))
  })
  const template: string[] = []
  let constant = ''
  for (const [i, first] of (rows[0] ?? []).entries()) {
    const column = rows.map((row) => row[i] ?? '')
    if (column.every((text) => text === first)) {
      constant += first
      continue
    }
    const { opening, closing } = findDelimiters(column)
    template.push(constant + opening)
    constant = closing
  }
  const parts = [...template, constant]
  return texts.every((text) => matchTemplate(parts, text) !== undefined) ? parts : ['', '']
}

/**
 * Returns the separators, such as quotes, brackets and colons, with which all texts start and end. Symbols such as
 * `!`, `$` and a trailing `=` do not count, because they may belong to the generated value, as in a random password.
 */
function findDelimiters(texts: readonly string[]): Record<'opening' | 'closing', string> {
  let opening = texts[0]?.match(/^[\s"'<>[\]{}\\/.,:;@&_=-]*/)?.[0] ?? ''
  let closing = texts[0]?.match(/[\s"'<>[\]{}\\/.,:;@&_-]*$/)?.[0] ?? ''
  while (!texts.every((text) => text.startsWith(opening))) opening = opening.slice(0, -1)
  while (!texts.every((text) => text.endsWith(closing))) closing = closing.slice(1)
  return { opening, closing }
}

/** Extracts the values that fill the template's gaps, or returns undefined if `text` does not match the template. */
export function matchTemplate([first = '', ...rest]: Template, text: string): readonly string[] | undefined {
  if (!text.startsWith(first)) return undefined
  const values: string[] = []
  let start = first.length
  for (const [i, part] of rest.entries()) {
    const end = i === rest.length - 1 ? text.length - part.length : text.indexOf(part, start + 1)
    if (end <= start || !text.startsWith(part, end)) return undefined
    values.push(text.slice(start, end))
    start = end + part.length
  }
  return values
}

const readTemplateSlot = ({ field, index }: TemplateSlot, texts: readonly string[] = []): readonly string[] =>
  texts.flatMap((text) => matchTemplate(field.template, text)?.[index] ?? [])

const decodeHex = (_: string, hex: string): string => String.fromCharCode(parseInt(hex, 16))

/** Returns a text as it is, and decoded from base64, from a URL and from JSON. */
const listDecodings = (text: string): readonly string[] => [
  text,
  decodeText(text),
  text.replace(/%([0-7][0-9a-f])/gi, decodeHex),
  text.replace(/\\u([0-9a-f]{4})/gi, decodeHex).replace(/\\(["\\/])/g, '$1'),
]

/** Whether `text` equals or contains one of `values`, in any encoding. */
function containsAnyValue(text: string, values: readonly string[]): boolean {
  const forms = listDecodings(text)
  const isHeld = (value: string): boolean =>
    forms.some((form) => (value.length < MIN_DISTINCTIVE_LENGTH ? form === value : form.includes(value)))
  return values.flatMap(listDecodings).some(isHeld)
}

/**
 * Learns which generated values are copies of another value, or of an object's `resourceVersion`.
 *
 * @param versions The resource versions at the end of each run.
 */
export function relateGeneratedValues(
  fields: readonly GeneratedField[],
  versions: readonly ObjectsByVersion[],
): readonly GeneratedValue[] {
  const readRuns = (slot: TemplateSlot) => slot.field.runs.map((texts) => readTemplateSlot(slot, texts))
  const measure = (slot: TemplateSlot): number => readRuns(slot).flat()[0]?.length ?? 0
  const slots = fields.flatMap((field) => field.template.slice(1).map((_, index) => ({ field, index })))
  const related: GeneratedValue[] = []
  const originals: GeneratedValue[] = []
  for (const slot of slots.sort((a, b) => measure(a) - measure(b))) {
    const runs = readRuns(slot)
    const owners = new Set(runs.flatMap((values, i) => values.map((value) => versions[i]?.get(value))))
    const versionOf = owners.size === 1 ? [...owners][0] : undefined
    const sources = originals.filter((original) =>
      readRuns(original).every((values, i) => runs[i]?.every((text) => containsAnyValue(text, values))),
    )
    const label = `<generated value ${related.length + 1}, as in ${slot.field.fieldPath}>`
    const value = { ...slot, label, sources, versionOf }
    related.push(value)
    const isDistinctive = !slot.field.runs.flat().every((text) => COUNTER_OR_TIME.test(text))
    if (isDistinctive && versionOf === undefined && sources.length === 0) originals.push(value)
  }
  return related
}

/** Matches a Unix time in seconds or a smaller unit. */
const UNIX_TIME = /^1\d{9}(\d{3}){0,3}(\.\d+)?$/
const TIME_OF_DAY = /\b\d\d:\d\d:\d\d\b/
/** Matches digits, separators, the short names of days, months and zones, and Go's monotonic reading `m=`. */
const DATE_PART = /^([\d\W]|[TZ]|\b[A-Z][A-Za-z]{1,3}\b|m=)*$/

/** Whether a value is neither a copy, which is compared with its source, nor a time. */
export function isUncompared(value: GeneratedValue): boolean {
  const texts = value.field.runs.flat()
  const parts = readTemplateSlot(value, texts)
  const isInDate = texts.every((text) => TIME_OF_DAY.test(text)) && parts.every((part) => DATE_PART.test(part))
  const isTime = isInDate || parts.every((part) => UNIX_TIME.test(part))
  return value.sources.length === 0 && value.versionOf === undefined && !isTime
}

/** The generated field values and the resource versions at the end of one run. */
interface RunValues {
  readonly texts: ReadonlyMap<GeneratedField, readonly string[]>
  readonly versions: ObjectsByVersion
}

/** Replaces each generated value in a field with a label that names its source, so that runs can be compared. */
export function labelGeneratedValues(
  field: GeneratedField,
  text: string,
  known: readonly GeneratedValue[],
  run: RunValues,
): string {
  const values = matchTemplate(field.template, text)
  if (values === undefined) {
    // Mask the unknown parts, because the text will be printed and may contain a password.
    const constants = new Set(field.template.flatMap((part) => part.match(PEM_OR_ALPHANUMERIC_TOKEN) ?? []))
    return text.replace(PEM_OR_ALPHANUMERIC_TOKEN, (token) => (constants.has(token) ? token : '*'))
  }
  const labels = known
    .filter((generated) => generated.field === field)
    .sort((a, b) => a.index - b.index)
    .map((generated) => chooseLabel(generated, values[generated.index] ?? '', run))
  return field.template.map((part, i) => part + (labels[i] ?? '')).join('')
}

function chooseLabel({ label, sources, versionOf }: GeneratedValue, value: string, run: RunValues): string {
  if (versionOf !== undefined)
    return `<${run.versions.get(value) === versionOf ? 'present' : 'another'} version of ${versionOf}>`
  const labels = sources.map((source) => {
    const originals = readTemplateSlot(source, run.texts.get(source.field))
    // If the source value is missing, that is reported as a separate difference.
    return originals.length === 0 || containsAnyValue(value, originals) ? source.label : '<another generated value>'
  })
  return labels.join('') || label
}
