/** `kubectl get` (kubectl/pkg/cmd/get). */
import { compareQuantities, parseQuantity } from '#api/meta/quantity'
import { alignTableColumns, listTableLines } from '#api/printers/format-table'
import { buildTableRow, getTableColumns, sortObjectsForTable } from '#api/printers/index'
import type { ResourceInfo } from '#api/schema/schema'
import { compareStrings } from '#base/collections/compare'
import { formatGoValue } from '#base/encoding/go-format'
import type { WatchChange } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { formatObject, selectField } from '../formats.ts'
import { formatKind, formatLabels, printNoResources, printResult, toList, toServedObject } from '../printing.ts'
import {
  type LiveTarget,
  resolveTypes,
  selectObjects,
  selectTargets,
  toListFields,
  toRequestFields,
} from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'

export const getVerbs: Verbs = {
  get: {
    description: 'Prints objects, by default as a table.',
    example: 'get pods -l app=web -o wide',
    flags: [
      'allNamespaces',
      'selector',
      'fieldSelector',
      'filename',
      'ignoreNotFound',
      'output',
      'noHeaders',
      'showLabels',
      'labelColumns',
      'sortBy',
      'showKind',
      'watch',
      'watchOnly',
      'outputWatchEvents',
    ],
    isReadOnly: true,
    run: runGet,
  },
}

function* runGet(session: Session): Steps {
  const { output = '', showLabels, ignoreNotFound } = session.flags
  const isTable = output === '' || output === 'wide'
  if (showLabels && !isTable) throw new CommandError(`--show-labels option cannot be used with ${output} printer`)
  const { watch, watchOnly, outputWatchEvents } = session.flags
  if (outputWatchEvents && !isTable) throw toNotSimulated('--output-watch-events is simulated only for tables')
  if (watch || watchOnly) return yield* watchObjects(session)
  if (outputWatchEvents)
    throw new CommandError('--output-watch-events option can only be used with --watch or --watch-only')
  const selected = yield* selectObjects(session, { listsByDefault: true })
  const found = selected.map((target) => ({ ...target, object: toServedObject(target.info, target.object) }))
  if (isTable) return yield* printTables(session, found)
  const isSingle = namesOneObject(session) && found.length <= 1
  if (found.length === 0 && (isSingle || ignoreNotFound)) return
  const targets = sortTargets(found, session.flags.sortBy)
  const objects = targets.map(({ object }) => object)
  if (output === 'name') for (const { info, name } of targets) session.write(`${formatKind(info)}/${name}\n`)
  else if (output.startsWith(CUSTOM_COLUMNS))
    session.write(formatTable(session, listCustomColumnLines(output, objects)))
  else session.write(formatObject(output, isSingle ? (objects[0] as ApiObject) : toList(objects)))
}

/** Prints the objects and then each change, until the caller stops the command. */
function* watchObjects(session: Session): Steps {
  const { info, fields } = yield* selectWatched(session)
  if (session.flags.sortBy) session.warn('--watch requested, --sort-by will be ignored')
  const { list } = yield* session.request({ verb: 'list', ...fields })
  const print = createChangePrinter(session, info)
  const objects = sortObjectsForTable(info.name, list?.objects.values() ?? [])
  if (!session.flags.watchOnly && objects.length > 0) print('ADDED', objects)
  session.follows = 'untilQuiet'
  let resourceVersion = list?.resourceVersion ?? ''
  for (;;) {
    const events = yield* session.watch({ ...fields, options: { ...fields.options, resourceVersion } })
    for (const { type, object } of events.changes) print(type, [object])
    resourceVersion = events.resourceVersion
  }
}

/** A watch covers one type, or one object, which must exist. */
function* selectWatched(session: Session) {
  const [types = '', ...names] = session.operands
  if (types !== '' && !types.includes('/') && names.length === 0) {
    const [info, ...others] = yield* resolveTypes(session, types)
    if (info === undefined || others.length > 0) throw new CommandError('you may only specify a single resource type')
    return { info, fields: toListFields(session, info) }
  }
  const [target, ...others] = yield* selectTargets(session)
  if (target === undefined || others.length > 0)
    throw new CommandError(
      'watch is only supported on individual resources and resource collections - more than 1 resource was found',
    )
  const { name, ...place } = toRequestFields(target)
  yield* session.request({ verb: 'get', name, ...place })
  return { info: target.info, fields: { ...place, options: { fieldSelector: `metadata.name=${name}` } } }
}

/** A table gets its header once, and its columns never become narrower. */
function createChangePrinter(session: Session, info: ResourceInfo) {
  const { output = '', noHeaders, outputWatchEvents } = session.flags
  const isCustom = output.startsWith(CUSTOM_COLUMNS)
  const widths: number[] = []
  return (type: WatchChange['type'], stored: readonly ApiObject[]): void => {
    const objects = stored.map((object) => toServedObject(info, object))
    if (!isCustom && output !== '' && output !== 'wide') {
      for (const object of stored) printResult(session, info, object, '')
      return
    }
    let lines = isCustom ? listCustomColumnLines(output, objects) : listLines(session, info, objects, false)
    // kubectl pads every type to the length of MODIFIED.
    if (outputWatchEvents) lines = lines.map((line, i) => [i === 0 ? 'EVENT' : type.padEnd(8), ...line])
    const hasHeader = !noHeaders && session.output.stdout === ''
    session.write(alignTableColumns(lines.slice(hasHeader ? 0 : 1), widths))
  }
}

/** Whether the result is the object itself, rather than a List. */
function namesOneObject(session: Session): boolean {
  const { filename } = session.flags
  if (filename) {
    const [path = '-'] = filename
    // Like a directory, standard input always gives a List.
    return filename.length === 1 && path !== '-' && typeof session.readFile(path) === 'string'
  }
  return /^[^,/]+\/[^/]+$/.test(session.operands.join('/'))
}

function* printTables(session: Session, targets: readonly LiveTarget[]): Steps {
  const { noHeaders, ignoreNotFound, sortBy } = session.flags
  const [types = ''] = session.operands
  if (targets.length === 0) {
    if (ignoreNotFound || session.exitCode !== 0) return
    const isNamespaced = (yield* resolveTypes(session, types)).every(({ namespaced }) => namespaced)
    return printNoResources(session, isNamespaced)
  }
  const groups: LiveTarget[][] = []
  for (const target of targets) {
    // Each version of a custom resource has its own columns.
    const last = groups.at(-1)?.[0]?.info
    if (last?.name === target.info.name && last.apiVersion === target.info.apiVersion) groups.at(-1)?.push(target)
    else groups.push([target])
  }
  const showsKind = groups.length > 1 || types === 'all' || types.includes(',')
  const tables = groups.map((group) => {
    const { info } = group[0] as LiveTarget
    const objects = sortTargets(group, sortBy).map(({ object }) => object)
    const sorted = sortBy ? objects : sortObjectsForTable(info.name, objects)
    return formatTable(session, listLines(session, info, sorted, showsKind))
  })
  session.write(tables.join(noHeaders ? '' : '\n'))
}

const formatTable = ({ flags }: Session, lines: readonly (readonly string[])[]): string =>
  alignTableColumns(lines.slice(flags.noHeaders ? 1 : 0))

/** Returns the cells of the header, and of a row for each object. */
function listLines({ flags, now }: Session, info: ResourceInfo, objects: readonly ApiObject[], showsKind: boolean) {
  const { output, showKind, allNamespaces, showLabels, labelColumns = [] } = flags
  const columns = getTableColumns(info)
  const keys = labelColumns.flatMap((list) => list.split(','))
  const labelHeaders = [...keys.map((key) => key.replace(/.*\//, '')), ...(showLabels ? ['Labels'] : [])]
  const rows = objects.map((object) => {
    const { labels } = object.metadata
    const cells = buildTableRow(info, object, now).cells.map((cell, i) =>
      (showsKind || showKind) && columns[i]?.format === 'name' ? `${formatKind(info)}/${cell}` : cell,
    )
    return { cells: [...cells, ...keys.map((key) => labels?.[key] ?? ''), formatLabels(labels)] }
  })
  return listTableLines(
    [...columns, ...labelHeaders.map((name) => ({ name, type: 'string', format: '', priority: 0 }))],
    rows,
    {
      wide: output === 'wide',
      namespaces:
        allNamespaces && info.namespaced ? objects.map(({ metadata }) => metadata.namespace ?? '') : undefined,
    },
  )
}

const CUSTOM_COLUMNS = 'custom-columns='

function listCustomColumnLines(output: string, objects: readonly ApiObject[]): string[][] {
  const specs = output.slice(CUSTOM_COLUMNS.length).split(',')
  const columns = specs.map((spec) => {
    const [, header, path] = /^([^:]*):(.*)$/.exec(spec) ?? []
    if (header !== undefined && path !== undefined) return { header, path }
    throw new CommandError(`unexpected custom-columns spec: ${spec}, expected <header>:<json-path-expr>`)
  })
  const rows = objects.map((object) =>
    columns.map(({ path }) => {
      const values = selectField(path, object)
      return values.length === 0 ? '<none>' : values.map(formatGoValue).join(',')
    }),
  )
  return [columns.map(({ header }) => header), ...rows]
}

function sortTargets(targets: readonly LiveTarget[], path: string | undefined): readonly LiveTarget[] {
  if (!path || targets.length === 0) return targets
  const keyed = targets.map((target) => ({ target, key: selectField(path, target.object)[0] ?? undefined }))
  if (keyed.every(({ key }) => key === undefined))
    throw new CommandError(`couldn't find any field with path "${path}" in the list of objects`)
  return keyed.sort((a, b) => compareFields(a.key, b.key)).map(({ target }) => target)
}

/** A missing field comes first. Numbers and quantities are compared by their value. */
function compareFields(a: unknown, b: unknown): number {
  if (a === undefined || b === undefined) return Number(b === undefined) - Number(a === undefined)
  const [left, right] = [formatGoValue(a), formatGoValue(b)]
  const [leftQuantity, rightQuantity] = [parseQuantity(left), parseQuantity(right)]
  return leftQuantity && rightQuantity ? compareQuantities(leftQuantity, rightQuantity) : compareStrings(left, right)
}
