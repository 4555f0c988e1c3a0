/** What a playground has stored in a browser must open in every later release. Never edit a file of `scripts/`. */

import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { PlaygroundDriver } from '../integration/cli/inspector/playground-driver.ts'

const read = (name: string): string => readFileSync(new URL(`scripts/${name}`, import.meta.url), 'utf8')
const stored = read('format-1.json')

const withoutLesson = readdirSync(new URL('scripts', import.meta.url)).filter((name) => !name.includes('lesson'))

test.each(withoutLesson)('the script %s opens whole, with a notice that another build has stored it', (name) => {
  const stored = read(name)
  const page = new PlaygroundDriver({}, { stored })
  expect(page.entries).toEqual(JSON.parse(stored).entries)
  expect(page.kubectl('get deploy web -o jsonpath={.status.availableReplicas}')).toBe('2')
  expect(page.kubectl('get node node-3 -o name')).toBe('node/node-3\n')
  expect(page.shown.faults).toEqual([{ id: 2, text: expect.stringContaining('node-2') }])
  expect(page.playground.notice).toContain('Another version of kube-orrery saved this work.')
  expect(page.reload().playground.notice).toBeUndefined()
})

test('a script of format 1 leaves its lesson where the user did', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('create configmap first')
  cluster.run('2m')
  cluster.kubectl('create configmap second')
  const lessons = [{ title: 'Two ConfigMaps', recording: cluster.recording }]
  const page = new PlaygroundDriver({ lessons }, { stored: read('format-1-lesson.json') })
  expect(page.kubectl('get configmap first second mine --ignore-not-found -o name')).toBe(
    'configmap/first\nconfigmap/mine\n',
  )
})

test.each([
  ['is cut off', stored.slice(0, 200), 'The saved work cannot be opened, because it is not a JSON object.'],
  ['has a negative duration', stored.replace('1200', '-1'), 'the field "entries.0.ms" is missing or invalid'],
  ['has an unknown entry', stored.replace('"endFault"', '"helm"'), 'the field "entries.6.type" is missing or invalid'],
  ['has an invalid option', stored.replace('"nodes": 3', '"nodes": -3'), 'the field "options" is missing or invalid'],
  ['is newer', '{"version":2}', 'has format version 2, and this page reads version 1'],
  ['continues a lesson of another page', read('format-1-lesson.json'), 'This page has no lesson "Two ConfigMaps".'],
])('a script that %s is refused', (_, text, message) => {
  expect(() => new PlaygroundDriver({}, { stored: text })).toThrow(message)
})
