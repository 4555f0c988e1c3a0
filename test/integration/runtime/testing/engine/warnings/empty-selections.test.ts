import { expect, test } from 'vitest'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'
import { listFindings, runOnFork, type Steps } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const labelled = deployed.fork()
labelled.kubectl('label deployment web app=web')

const runLines = (...lines: string[]) =>
  runTest(labelled.fork(), ({ cluster, diagnostics }) => {
    for (const line of lines) cluster.kubectl(line)
    diagnostics.countCheck('assertions')
  }).result

test.each([
  ['delete', 'pods -l app=wbe'],
  ['delete', 'pods --selector=app=web -n kube-public'],
  ['delete', 'pods --field-selector spec.nodeName=node-9'],
  ['delete', 'pods --all -n kube-public'],
  ['rollout restart', 'deployment -l app=wbe'],
  ['rollout restart', 'statefulset'],
  ['rollout pause', 'deployment -l app=wbe'],
  ['rollout undo', 'deployment -l app=wbe'],
  ['label', 'pods a=b -l app=wbe'],
  ['annotate', 'pods a=b -l app=wbe'],
  ['set image', 'deployment web=httpd -l app=wbe'],
  ['set env', 'deployment A=b -l app=wbe'],
  ['taint', 'nodes a=b:NoSchedule -l pool=none'],
  ['cordon', '-l pool=none'],
])('%s %s selects nothing, and gets a warning if no check follows', (verb, rest) => {
  expect(judge([runLines(`${verb} ${rest}`)])).toMatchObject({
    status: 'passed',
    warnings: [{ id: `kubectl:${verb}`, message: expect.stringContaining(`${rest}" selected no object`) }],
  })
})

test.each([
  'delete pods -l app=web',
  'delete pods -l app=wbe --ignore-not-found',
  'rollout restart deployment -l app=web',
  'set image deployment web=nginx -l app=web',
  'set image deployment/web web=nginx',
  'label pods a=b -l app=web -o jsonpath={.none}',
  'create poddisruptionbudget web --selector=app=web --min-available=1',
  'get pods -l app=wbe',
])('%s gets no warning', (line) => {
  expect(judge([runLines(line)]).warnings).toEqual([])
})

test('a command needs to select something only once, in any run', () => {
  const line = 'delete deployment -l app=web'
  expect(judge([runLines(line, line)]).warnings).toEqual([])
  expect(judge([runLines('delete deployment web', line), runLines(line)]).warnings).toEqual([])
})

const VOID = ['inconclusive: kubectl']
const WARNED = ['warning: kubectl']
const check: Steps = (t) => t.assert(t.exists('deployment/web'))
const find = (body: Steps): string[] => listFindings(runOnFork(labelled, body))

test.each([
  ['delete pods -l app=wbe', VOID],
  ['delete pods --all -n kube-public', VOID],
  ['delete pods --field-selector status.phase=Unknown', VOID],
  ['rollout restart deployment -l app=wbe', VOID],
  ['rollout restart statefulset', VOID],
  ['drain -l pool=none', VOID],
  ['delete pods -l app=wbe --dry-run=server', WARNED],
  ['delete pods --field-selector status.phase=Failed', WARNED],
  ['delete jobs --all', WARNED],
  ['rollout status deployment -l app=wbe', WARNED],
  ['delete pods -l app=wbe --ignore-not-found', []],
])('a check after %s', (line, findings) => {
  expect(find((t) => [t.kubectl(line), check(t)])).toEqual(findings)
})

test.each<[string, Steps, string[]]>([
  [
    'an active always',
    (t) => [t.always('x', (c) => c.exists('deployment/web')), t.kubectl('delete pods -l app=wbe')],
    VOID,
  ],
  ['a cleanup after the last check', (t) => [check(t), t.kubectl('delete pods -l app=temporary')], WARNED],
  [
    'a deletion of pods that are gone already',
    (t) => [t.kubectl.scale('deployment/web', 0), t.run('5s'), t.kubectl('delete pods -l app=web'), check(t)],
    WARNED,
  ],
])('an empty selection with %s', (_, body, findings) => expect(find(body)).toEqual(findings))
