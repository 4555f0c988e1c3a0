import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { conformCommand } from '#cli/commands/conform'
import { drawCommand } from '#cli/commands/draw'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
const write = (name: string, text: string): string => {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
const at = (second: number) => `2026-01-01T00:00:${String(second).padStart(2, '0')}Z`
const event = (type: string, phase?: string, { uid = 'a', name = 'logs', second = 0, manager = 'operator' } = {}) => ({
  type,
  object: {
    apiVersion: 'example.com/v1',
    kind: 'Bucket',
    metadata: {
      name,
      namespace: 'shop',
      uid,
      creationTimestamp: at(0),
      managedFields: [{ manager, time: at(second) }],
    },
    status: { phase, health: phase && `is ${phase}` },
  },
})
const toLog = (events: readonly object[], indent = 0) =>
  events.map((each) => `${JSON.stringify(each, undefined, indent)}\n`).join('')
const MACHINE = write(
  'bucket.json',
  JSON.stringify({ id: 'bucket', initial: 'Pending', states: { Pending: { on: { provision: 'Ready' } }, Ready: {} } }),
)
const conform = (log: string, machine = MACHINE, ...flags: string[]) =>
  runCliCommand(conformCommand(), machine, write('log.json', log), ...flags)
const draw = (log: string, ...flags: string[]) =>
  runCliCommand(drawCommand(), write('log.json', log), '--lifecycle', ...flags)

const LEGAL = [event('ADDED', 'Pending'), event('MODIFIED', 'Ready', { second: 7 })]
const BOOKMARK = { type: 'BOOKMARK', object: { kind: 'Bucket', metadata: { resourceVersion: '9' } } }
const OLD = { ...event('ADDED', 'Ready').object, metadata: { name: 'old', creationTimestamp: '2025-01-01T00:00:00Z' } }
const EXPIRED = { type: 'ERROR', object: { kind: 'Status', code: 410, message: 'too old resource version' } }

test.each([
  ['a legal history', LEGAL, 0, '1 transition in 2 events'],
  ['a bookmark', [...LEGAL, BOOKMARK], 0, 'PASS'],
  ['an object in mid-life', [event('ADDED', 'Ready', { name: 'old', uid: 'o' }), ...LEGAL], 0, 'PASS'],
  ['an old object that enters the selection', [...LEGAL, { type: 'ADDED', object: OLD }], 0, 'PASS'],
  ['a recreated name', [...LEGAL, event('DELETED', 'Ready'), event('ADDED', 'Pending', { uid: 'b' })], 0, 'PASS'],
  ['an object without a status at first', [BOOKMARK, event('ADDED'), event('MODIFIED', 'Pending')], 0, 'PASS'],
  ['a creation in a later state', [...LEGAL, event('ADDED', 'Ready', { uid: 'b' })], 1, 'began in state Ready'],
  ['a status that is lost', [...LEGAL, event('MODIFIED')], 1, 'went from Ready to NoStatus'],
  ['an unknown state at the start', [event('ADDED', 'Broken')], 1, 'is in state Broken'],
  ['a phase named Deleted', [...LEGAL, event('MODIFIED', 'Deleted')], 1, 'went from Ready to Deleted'],
  ['a failure before a gap', [...LEGAL, event('MODIFIED', 'Pending'), EXPIRED], 1, 'FAIL'],
  ['an empty log', [], 2, 'has no objects'],
  ['only the initial list', [event('ADDED', 'Ready')], 2, 'no Bucket that changed'],
  ['a failed watch', [...LEGAL, EXPIRED, event('ADDED', 'Pending')], 2, ':3: the watch failed: too old'],
  ['two watches', [...LEGAL, ...LEGAL], 2, ':3: another watch begins'],
  ['only a creation', [BOOKMARK, event('ADDED', 'Pending')], 0, 'PASS'],
  ['an update without ADDED', [...LEGAL, event('MODIFIED', 'Ready', { name: 'b', uid: 'b' })], 2, 'was not ADDED'],
  ['a deletion without ADDED', [...LEGAL, event('DELETED', 'Ready', { name: 'b', uid: 'b' })], 2, 'was not ADDED'],
  ['an update after DELETED', [...LEGAL, event('DELETED', 'Ready'), event('MODIFIED', 'Pending')], 2, ':4: Bucket'],
  ['a return after DELETED', [...LEGAL, event('DELETED', 'Ready'), event('ADDED', 'Ready')], 2, 'after it was DELETED'],
  ['a recreation without DELETED', [...LEGAL, event('ADDED', 'Pending', { uid: 'b' })], 2, 'was not DELETED'],
])('%s', async (_, events, code, text) => {
  expect(await conform(toLog(events))).toMatchObject({ code, out: expect.stringContaining(text) })
  expect(await conform(toLog(events, 4).replaceAll('\n', '\r\n'))).toMatchObject({ code })
})

/** An event of the Bucket `name`, with a resourceVersion. */
function versioned(type: string, phase: string, name: string, resourceVersion: number | string) {
  const { object } = event(type, phase, { name, uid: name })
  return { type, object: { ...object, metadata: { ...object.metadata, resourceVersion: String(resourceVersion) } } }
}
const LIST = [versioned('ADDED', 'Pending', 'a', 9), versioned('ADDED', 'Pending', 'b', 5)]
const READY = versioned('MODIFIED', 'Ready', 'a', 20)

test.each([
  ['in order after an unordered list', versioned('MODIFIED', 'Ready', 'b', 100), 0, 'PASS'],
  ['that are not numbers', versioned('MODIFIED', 'Ready', 'b', '1a'), 0, 'PASS'],
  ['out of order', versioned('MODIFIED', 'Ready', 'b', 19), 2, ':4: Bucket/shop/b is out of order'],
  ['of another list', versioned('ADDED', 'Ready', 'c', 19), 2, ':4: another watch begins'],
  ['that go back for one object', versioned('MODIFIED', 'Pending', 'a', 19), 2, 'resourceVersion 19 follows 20; give'],
])('resourceVersions %s', async (_, last, code, text) => {
  const result = await conform(toLog([...LIST, READY, last]))
  expect(result.code).toBe(code)
  expect(result.out + result.err).toContain(text)
})

test.each([
  ['may be the start of another list', 'b', 5, 2],
  ['was created if the list has it again', 'c', 30, 1],
])('a new object in a later state %s', async (_, name, resourceVersion, code) => {
  const added = [
    versioned('ADDED', 'Ready', 'c', 30),
    versioned('ADDED', name === 'b' ? 'Pending' : 'Ready', name, resourceVersion),
  ]
  expect(await conform(toLog([...LIST, READY, ...added]))).toMatchObject({ code })
})

test('an illegal transition names the object, the writer, the time and the line', async () => {
  const { out } = await conform(toLog([...LEGAL, event('MODIFIED', 'Pending', { second: 9, manager: 'rogue' })]))
  expect(out).toContain(`Bucket/shop/logs went from Ready to Pending (written by rogue at ${at(9)})`)
  expect(out).toContain('log.json:3')
})

const INDENTED = toLog(LEGAL, 4).split('\n')
const editLine = (line: number, text: string) => INDENTED.map((each, i) => (i + 1 === line ? text : each)).join('\n')

test.each([
  ['a truncated last line', toLog(LEGAL).slice(0, -9), ':2: truncated'],
  ['a truncated line in the middle', `${toLog(LEGAL).slice(0, -9)}\n${toLog(LEGAL)}`, ':2: truncated'],
  ['a truncated indented event', INDENTED.slice(0, 30).join('\n'), ':30: truncated'],
  ['a malformed indented line', editLine(5, '  "kind": Bucket,'), ':5: truncated'],
  ['a missing comma', editLine(5, '  "kind": "Bucket"'), ':5: truncated'],
  ['objects without events', toLog([event('ADDED').object]), ':1: not a watch event'],
  ['a second kind', toLog([...LEGAL, { type: 'ADDED', object: { ...OLD, kind: 'Pail' } }]), ':3: a Pail in a log of'],
  ['an object without a name', toLog([{ type: 'ADDED', object: {} }]), ':1: the object of this ADDED event'],
])('%s is invalid input', async (_, log, text) => {
  expect(await conform(log)).toMatchObject({ code: 2, out: '', err: expect.stringContaining(text) })
})

test('a built-in lifecycle rejects a log of another kind, unless --state names the states', async () => {
  const log = toLog([event('ADDED', 'Pending'), event('MODIFIED', 'Running')])
  const err = expect.stringContaining(':1: job-lifecycle describes a Job, not a Bucket')
  expect(await conform(log, 'job-lifecycle')).toMatchObject({ code: 2, out: '', err })
  expect(await conform(log, 'job-lifecycle', '--state=status.phase')).toMatchObject({ code: 0 })
})

test('a field or a function names the state', async () => {
  const source = `import { createMachine } from 'xstate'
    export const state = (bucket) => bucket.status.health
    export default createMachine({ initial: 'is Pending', states: { 'is Pending': { on: { a: 'is Ready' } }, 'is Ready': {} } })`
  expect(await conform(toLog(LEGAL), write('health.ts', source))).toMatchObject({ code: 0 })
  expect(await conform(toLog(LEGAL), MACHINE, '--state=status.health')).toMatchObject({ code: 1 })
  expect(await conform(toLog(LEGAL), MACHINE, '--state=status.helth')).toMatchObject({ code: 2 })
})

test('a drawn edge has the writer, the count and the duration', async () => {
  expect((await draw(toLog(LEGAL), 'buckets', '--format=mermaid')).out).toMatch(/operator ×1 \(7s in state\)/)
})

test.each([
  [[30, 4], '×2 (median 17s in state)'],
  [[30, 4, 9], '×3 (median 9s in state)'],
])('an edge that was taken after %j seconds reads %s', async (seconds, label) => {
  const getId = (second: number) => ({ uid: `b${second}`, name: `b${second}` })
  const creations = seconds.map((second) => event('ADDED', 'Pending', getId(second)))
  const changes = seconds.map((second) => event('MODIFIED', 'Ready', { ...getId(second), second }))
  const { out } = await draw(toLog([...creations, ...changes]), 'buckets', '--format=mermaid')
  expect(out).toContain(label)
  expect(out.match(/in state/g)).toHaveLength(1)
})

test('a listed object that is still as it was created counts as a creation', async () => {
  const { type, object } = event('ADDED', 'Pending')
  const managedFields = [{ manager: 'helm', time: at(0), fieldsV1: { 'f:spec': {} } }]
  const added = { type, object: { ...object, metadata: { ...object.metadata, managedFields } } }
  expect((await draw(toLog([added, ...LEGAL.slice(1)]), 'buckets', '--format=mermaid')).out).toContain('helm ×1')
})

test.each(['json', 'ts'])('the machine drawn as %s accepts its own history and no other', async (extension) => {
  const machine = join(directory, `drawn.${extension}`)
  const events = [...LEGAL, event('MODIFIED', '#v1.2'), event('DELETED', '#v1.2')]
  await draw(toLog(events), 'bucket', '--out', machine)
  expect(await conform(toLog(events), machine)).toMatchObject({ code: 0 })
  expect(await conform(toLog([...LEGAL, event('MODIFIED', 'Pending')]), machine)).toMatchObject({ code: 1 })
})

test.each([
  [LEGAL, 'pods', 'the log has no "pods"; use --lifecycle Bucket'],
  [[event('ADDED', 'Ready')], 'buckets', 'never changed their state (Ready)'],
  [[], 'buckets', 'has no buckets'],
])('nothing to draw: case %#', async (events, kind, text) => {
  expect(await draw(toLog(events), kind)).toMatchObject({ code: 2, err: expect.stringContaining(text) })
})

test.each(['data.key', '.stringData.key', 'metadata.annotations.key'])(
  '--state %s does not print the values of a Secret',
  async (field) => {
    const values = { key: 'c2VjcmV0LXZhbHVl' }
    const { object } = event('ADDED')
    const secret = {
      ...object,
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { ...object.metadata, annotations: values },
      data: values,
      stringData: values,
    }
    const { code, out, err } = await draw(
      JSON.stringify({ type: 'ADDED', object: secret }),
      'secrets',
      '--state',
      field,
    )
    expect([code, err]).toEqual([2, expect.stringContaining('<redacted>')])
    expect(out + err).not.toContain(values.key)
  },
)
