/** Reads and writes a baseline file. It is a stored format: see docs/internals/changes.md before you change it. */

import { lstatSync } from 'node:fs'
import { dirname } from 'node:path'
import * as v from 'valibot'
import { Document, isSeq, visit } from 'yaml'
import { mapValues } from '#actor-model/base/collections'
import { getErrorMessage } from '#actor-model/base/error-message'
import { InvalidOptionsError } from '#actor-model/options/invalid-options-error'
import { parseOptions } from '#actor-model/options/parse'
import { deepEqual } from '#base/collections/equality'
import { parseYamlInput } from '#base/encoding/syntax-errors'
import { closedObject, expecting, listOf, mapOf, oneOf, stringOf } from '#base/schema'
import type { BaselineComparison } from '#runtime/manifest-check/baseline/compare'
import { type Baseline, EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'
import type { FigureNote } from '#runtime/manifest-check/baseline/figures'
import { DOWNTIME_EXPERIMENTS, formatDowntime } from '#runtime/manifest-check/downtime/table'
import type { Downtime } from '#runtime/manifest-check/downtime/types'
import { findUnsafeReason } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { readTextFile } from '../../common/text-file.ts'
import { addVitestDependencies } from '../../common/vitest-dependencies.ts'
import { findLine } from '../../input/config.ts'
import { writeUnfilteredFile } from '../../output/files.ts'
import { registerUntrustedText } from '../../output/filter.ts'
import { FileLockedError, withFileLock } from '../../output/lock.ts'

const FORMAT = 1

const HEADER = ` The warnings, untested objects and downtime that the manifest check accepts. Commit this file.
 "vitest -u" or ORRERY_UPDATE=1 rewrites it, without any comments that you add.`

const UNTIL_NODE_RETURNS = 'until-node-returns'

const downtimeSchema = v.pipe(
  v.custom<string | number>(
    (value) => value === UNTIL_NODE_RETURNS || /^\d+s?$/.test(typeof value === 'object' ? '' : String(value)),
    expecting(`whole seconds such as 30s, or ${UNTIL_NODE_RETURNS}`),
  ),
  v.transform((value): Downtime => (value === UNTIL_NODE_RETURNS ? value : Number.parseInt(String(value), 10))),
)
const objectSchema = stringOf('an object such as Deployment/default/web')
const experimentsSchema = listOf(stringOf('the name of an experiment'))

// Whoever removes the last entry of a section by hand leaves a key without a value.
const fileSchema = closedObject({
  format: oneOf([FORMAT]),
  experiments: experimentsSchema,
  warnings: v.nullish(
    listOf(
      closedObject({
        object: objectSchema,
        cause: stringOf('a cause such as single-replica'),
        detail: v.exactOptional(v.pipe(v.union([v.string(), v.number()], expecting('a string')), v.transform(String))),
        experiments: experimentsSchema,
      }),
    ),
    [],
  ),
  untested: v.nullish(listOf(closedObject({ object: objectSchema, experiments: experimentsSchema })), []),
  unserved: v.exactOptional(
    v.pipe(
      v.nullable(mapOf(listOf(stringOf('a cause such as no-budget')))),
      v.transform((rows) => rows ?? undefined),
    ),
  ),
  downtime: v.nullish(
    mapOf(
      v.nullish(
        closedObject(Object.fromEntries(DOWNTIME_EXPERIMENTS.map((name) => [name, v.exactOptional(downtimeSchema)]))),
        {},
      ),
    ),
    {},
  ),
})

const CONFLICT_MARK = /^(<{7}|={7}|>{7})( |\r?$)/
/** A conflict as Git leaves it. The group is the first side, which the common ancestor may follow. */
const CONFLICT = /^<{7}.*\r?\n([^]*?)^(?:\|{7}[^]*?^)?={7}\r?\n[^]*?^>{7}.*(?:\r?\n|$)/gm

/** Another update holds the lock only while it reads and writes the file. */
const LOCK_WAIT_MS = 10_000

export const isUpdateRequested = (): boolean => process.env['ORRERY_UPDATE'] === '1'

/** The file comes with a checkout, so a link in its place must not make the check read or replace another file. */
function readBaselineText(file: string): string | undefined {
  addVitestDependencies([file])
  if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return undefined
  const reason = findUnsafeReason(file, dirname(file))
  if (reason !== undefined) throw new InvalidInputError(`${file} is refused, because it is ${reason}`)
  return readTextFile(file)
}

function parseBaseline(file: string, text: string): Baseline {
  const repair = 'Correct the file, or delete it and accept the present results again.'
  let content: unknown
  try {
    content = parseYamlInput(text, { dialect: 'config' }) ?? {}
  } catch (error) {
    throw new InvalidInputError(`${file}: ${getErrorMessage(error)}\n${repair}`)
  }
  registerUntrustedText(content)
  const { format } = Object(content)
  if (typeof format === 'number' && format > FORMAT)
    throw new InvalidInputError(
      `${file} has format ${format}, so a newer release of kube-orrery has written it. This release reads format ${FORMAT}. Upgrade kube-orrery.`,
    )
  try {
    const { format: _, ...baseline } = parseOptions(fileSchema, content)
    return baseline
  } catch (error) {
    if (!(error instanceof InvalidOptionsError)) throw error
    throw new InvalidInputError(`${file}:${findLine(text, error.path)}: ${error.message}\n${repair}`)
  }
}

/**
 * Returns the baseline, or undefined if there is no such file.
 *
 * @param isUpdate An update settles a merge conflict, because it replaces what the two sides disagree about.
 * @throws {InvalidInputError} When the file is invalid, or a newer release has written it.
 */
export function readBaseline(file: string, isUpdate: boolean): Baseline | undefined {
  const stored = readBaselineText(file)
  if (stored === undefined) return undefined
  const text = isUpdate ? stored.replaceAll(CONFLICT, '$1') : stored
  const conflictLine = text.split('\n').findIndex((line) => CONFLICT_MARK.test(line)) + 1
  if (conflictLine > 0)
    throw new InvalidInputError(
      `${file}:${conflictLine}: the file has an unresolved merge conflict. Resolve it by hand, or accept the present results with "vitest -u" or ORRERY_UPDATE=1.`,
    )
  return parseBaseline(file, text)
}

function formatBaseline({ downtime, ...lists }: Baseline): string {
  const figures = mapValues(downtime, (row) => mapValues(row, formatDowntime))
  const document = new Document({ format: FORMAT, ...lists, downtime: figures }, { aliasDuplicateObjects: false })
  document.commentBefore = HEADER
  visit(document, {
    Pair(_, { key, value }) {
      if (isSeq(value) && (String(key) === 'experiments' || String(key).includes('/'))) value.flow = true
    },
  })
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

/** Applies an update to the present file. `text` is absent if the file says the same, so that it keeps its comments. */
function planUpdate(file: string, update: (stored: Baseline) => Baseline): { baseline: Baseline; text?: string } {
  const storedText = readBaselineText(file)
  const stored = storedText === undefined ? undefined : parseBaseline(file, storedText.replaceAll(CONFLICT, '$1'))
  const baseline = update(stored ?? EMPTY_BASELINE)
  if (deepEqual(stored, baseline) && storedText?.search(CONFLICT) === -1) return { baseline }
  const text = formatBaseline(baseline)
  return { baseline, text: storedText?.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text }
}

/**
 * Updates the file, which another test file or process may have updated since the check began. The details of the
 * warnings must be free of Secret values already.
 */
function writeBaseline(
  file: string,
  update: (stored: Baseline) => Baseline,
): Pick<BaselineFile, 'baseline' | 'isWritten'> {
  // An update that changes nothing takes no lock, so it also works in a read-only folder.
  const planned = planUpdate(file, update)
  if (planned.text === undefined) return { baseline: planned.baseline, isWritten: false }
  const write = () => {
    const { baseline, text } = planUpdate(file, update)
    if (text !== undefined) writeUnfilteredFile(file, text)
    return { baseline, isWritten: text !== undefined }
  }
  try {
    return withFileLock(file, write, LOCK_WAIT_MS)
  } catch (error) {
    throw error instanceof FileLockedError ? new InvalidInputError(`${file} was not updated: ${error.message}`) : error
  }
}

/** The baseline file after a check. */
export interface BaselineFile {
  readonly path: string
  /** Undefined if there is no such file. */
  readonly baseline: Baseline | undefined
  readonly isWritten: boolean
  /** How many of its warnings no longer occur. */
  readonly obsolete: number
  /** The workloads that it lists, and that the manifests no longer have. */
  readonly vanished: readonly string[]
  /** The experiments that were held to the baseline, but of which it has no results. */
  readonly missing: readonly string[]
  readonly notes: readonly FigureNote[]
}

/** Writes the baseline if the comparison has updated it. */
export function saveBaseline(
  path: string,
  stored: Baseline | undefined,
  { update, notes = [], obsolete = [], vanished = [], experiments = [] }: Partial<BaselineComparison<unknown>> = {},
): BaselineFile {
  const { baseline, isWritten } = update ? writeBaseline(path, update) : { baseline: stored, isWritten: false }
  const missing = experiments.filter((name) => !baseline?.experiments.includes(name))
  return { path, baseline, isWritten, obsolete: obsolete.length, vanished, missing, notes }
}
