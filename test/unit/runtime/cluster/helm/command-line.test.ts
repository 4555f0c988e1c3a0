import { expect, test } from 'vitest'
import { parseHelmCommand, splitHelmLine, toReadArguments } from '#runtime/cluster/helm/command-line'

const parse = (line: string, major: 3 | 4 = 4) => parseHelmCommand(splitHelmLine(line), major, 'default')

test.each([
  [
    'helm -n shop upgrade -if a.yaml app ./c --set=a=b',
    { verb: 'upgrade', namespace: 'shop', install: true, renderingFlags: ['--values', 'a.yaml', '--set', 'a=b'] },
  ],
  ['install --wait app ./c --timeout 2m', { release: 'app', operand: './c', wait: 'watcher', timeoutMs: 120_000 }],
  ['install app ./c --wait=legacy', { wait: 'legacy', timeoutMs: undefined }],
  ['install app ./c --wait=hookOnly', { wait: undefined }],
  [
    'upgrade app ./c --atomic --reuse-values',
    { wait: 'watcher', rollbackOnFailure: true, reuseFlags: ['--reuse-values'] },
  ],
  ['--debug test app --logs', { logs: true, cleanupOnFail: false, historyMax: undefined, description: '' }],
  ['rollback app --cleanup-on-fail --history-max 120', { logs: false, cleanupOnFail: true, historyMax: 120 }],
  ['upgrade app ./c --history-max -1 --description "a b"', { historyMax: 0, description: 'a b' }],
  ['delete app --keep-history=false', { verb: 'uninstall', keepHistory: false }],
])('parses %s', (line, expected) => expect(parse(line)).toMatchObject(expected))

test('Helm 3 waits by its own rules', () => expect(parse('rollback app --wait', 3)?.wait).toBe('legacy'))
test('leaves a verb that reads to the real Helm', () => expect(parse('ls --anything')).toBeUndefined())

test.each([
  ['repo add a b', 4, '"helm repo" is not simulated'],
  ['upgarde a b', 4, 'did you mean "upgrade"'],
  ['install a b --cleanup-on-fail', 4, 'the flag --cleanup-on-fail of "helm install" is not simulated'],
  ['install a b --history-max 1', 4, 'the flag --history-max'],
  ['rollback a --description b', 4, 'the flag --description'],
  ['rollback a --history-max 1.5', 4, 'a number of revisions'],
  ['rollback a --history-max 010', 4, 'a number of revisions'],
  ['install a b --keep-history', 4, 'the flag --keep-history of "helm install"'],
  ['upgrade a b --force-conflicts', 3, 'needs Helm 4'],
  ['upgrade a b --wait=watcher', 3, 'expected true or false'],
  ['install a', 4, 'needs a release and a chart'],
  ['rollback a last', 4, 'optionally a revision'],
  ['test a --timeout 30', 4, 'a positive duration'],
  ['list | wc', 4, 'No shell runs the line'],
] as const)('refuses %s', (line, major, message) => expect(() => parse(line, major)).toThrow(message))

test('keeps --debug from the real Helm', () => {
  expect(toReadArguments(['--debug', 'list', '--debug=true', '-n', 'a'], 'default')).toEqual(['list', '-n', 'a'])
})
