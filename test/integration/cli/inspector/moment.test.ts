/** What the inspector's panes derive from a trace for the moment shown. */
import { assert, expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { answerQuestion, findQuestion } from '#cli/inspector/web/details/question'
import { listEntries } from '#cli/inspector/web/steps/entries'
import { findStop } from '#cli/inspector/web/timeline/stops'
import { createCluster } from '#runtime/cluster/create'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { listActiveFaults } from '#runtime/inspection/explanations/faults'
import { selectSequence, selectSequenceAt } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'

function record(goesOn: boolean) {
  const cluster = createCluster({ nodes: 2 })
  return recordTrace(cluster, () => {
    cluster.apply(createSampleManifest(2))
    cluster.run('10s')
    if (!goesOn) return
    cluster.kubectl('get pods')
    cluster.kubectl.attempt('scale deployment/absent --replicas=1')
    cluster.kubectl('scale deployment/web --replicas=3')
    cluster.run('10s')
    cluster.faults.powerOff('node-2')
    cluster.run('60s')
    cluster.faults.powerOn('node-2')
    cluster.run('1s')
  })
}
const trace = record(true)

function findStep(text: string, recorded = trace): number {
  const change = listChanges(recorded).find(({ sentence }) => sentence.includes(text))
  assert(change, text)
  return change.step
}

function ask(step: number, recorded = trace): string {
  const answer = answerQuestion(recorded, findQuestion(recorded, step, {}))
  return [answer?.question, ...(answer?.lines ?? []).map(({ text }) => text)].join('\n')
}

test.each([
  [
    'a change',
    'scale deployment/web',
    /^What did this cause: kubectl scale.*deployment-controller.*bound Pod.*3\/3 ready/s,
  ],
  ['a query', 'get pods', /^What did this cause: kubectl get pods\?\nthe command only reads$/],
  ['a failed command', 'deployment/absent', /\nthe command failed: .*(not found|no objects)/],
  ['a fault', 'node-2 lost power', /^What did this cause: node-2 lost power\?\n.*Ready=Unknown/],
])('at %s, Why tells what it caused', (_, text, expected) => {
  expect(ask(findStep(text))).toMatch(expected)
})

test("a command's effects leave out those of later commands", () => {
  expect(ask(findStep('kubectl apply'))).toContain('2/2 ready')
  expect(ask(findStep('kubectl apply'))).not.toMatch(/3\/3|Unknown/)
})

test('a fault is active only from its start to its end', () => {
  const start = findStep('node-2 lost power')
  const listAt = (step: number) => listActiveFaults(trace, step).map(({ text }) => text)
  expect(listAt(start - 1)).toEqual([])
  expect(listAt(findStep('Ready=Unknown'))).toEqual(['power off node-2'])
  expect(listAt(trace.steps.length - 1)).toEqual([])
})

test('the sequence up to a moment is that of a run which ends there, and the later rows follow', () => {
  const short = record(false)
  const step = short.steps.length - 2
  const format = ({ from, to, label }: SequenceMessage) => `${from} → ${to}: ${label}`
  const whole = selectSequence(trace)
  const { messages, lanes } = selectSequenceAt(trace, {}, whole, step)
  const expected = selectSequence(short).messages.map(format)
  expect(whole.messages.filter((row) => row.step <= step).map(format)).not.toEqual(expected)
  expect(messages.filter((row) => row.step <= step).map(format)).toEqual(expected)
  expect(messages.filter((row) => row.step > step).map(format)).toEqual(
    whole.messages.filter((row) => row.step > step).map(format),
  )
  const numbers = messages.flatMap(({ number }) => number ?? [])
  expect(numbers).toEqual(numbers.map((_, i) => i + 1))
  expect(lanes).toEqual(expect.arrayContaining([...selectSequence(short).lanes]))
})

function recordSetbacks() {
  const cluster = createCluster({ nodes: 2 })
  return recordTrace(cluster, () => {
    cluster.kubectl.attempt('create deployment Hello_1 --image=nginx')
    cluster.kubectl('create deployment typo --image=nginx')
    cluster.kubectl.attempt('wait deployment/typo --for=delete --timeout=20s')
    cluster.faults.partition('node-2')
    cluster.run('60s')
  })
}
const setbacks = recordSetbacks()
const ISOLATION = 'node-2 was partitioned from all other hosts'
const links = listChanges(setbacks).filter(({ outage }) => outage?.kind === 'partition')

test('the isolation of a host has one name and the same effects at each of its links', () => {
  expect(links.length).toBeGreaterThan(1)
  for (const { sentence, step } of links) {
    expect(sentence).toBe(ISOLATION)
    expect(ask(step, setbacks)).toMatch(/^What did this cause: .*all other hosts\?\n.*Ready=Unknown/)
  }
  const lines = explainObject(setbacks, 'nodes//node-2', setbacks.steps.length - 1)?.lines ?? []
  expect(lines.map(({ text }) => text).filter((text) => text.includes('partition'))).toEqual([ISOLATION])
})

test('the arrow keys stop once at the isolation of a host, when all its links are cut', () => {
  const step = (links[0]?.step ?? 0) - 1
  const stop = findStop({ trace: setbacks, step, selection: {}, isLesson: false }, 'forward')
  expect(stop?.step).toBe(String(links.at(-1)?.step))
})

test('Why does not call a rejected request a change', () => {
  expect(ask(findStep('could not create', setbacks), setbacks)).toMatch(
    /^Why could kubectl not create Deployment default\/Hello_1\?/,
  )
})

test('Why and Steps date the failure of a command at its end', () => {
  const start = findStep('kubectl wait', setbacks)
  const [line] = answerQuestion(setbacks, findQuestion(setbacks, start, {}))?.lines ?? []
  assert(line)
  expect(line.text).toMatch(/^the command failed: .*timed out/)
  expect(line.atMs - setbacks.getTimeMs(start)).toBeGreaterThanOrEqual(20_000)
  const entry = listEntries(setbacks, { source: 'playground', title: '' }).find(({ step }) => step === start)
  expect(entry?.resultStep).toBe(line.step)
})
