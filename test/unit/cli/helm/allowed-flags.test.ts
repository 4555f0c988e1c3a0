import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { requireAllowedCommand } from '#cli/helm/allowed-flags'
import { readIgnoreRules } from '#cli/helm/ignore'
import { createTempDirectory } from '#test/support/cli'

const CHART = join('docs', 'examples', 'chart')
const PLAN = ['upgrade', 'web', CHART, '--dry-run=server']
const directory = createTempDirectory()

test('writes each flag anew, so that Helm cannot take a value for a flag', () => {
  const args = ['-i', '-nshop', '-o=json', '--set', '--kube-token=x', '-f', 'a.yaml,b.yaml', '--set-file=a\\.b=c,d=e']
  expect(requireAllowedCommand([...PLAN, ...args, '--description='])).toEqual({
    verb: 'upgrade',
    operands: ['web'],
    chart: CHART,
    isRendering: true,
    flags: [
      '--dry-run=server',
      '--install',
      '--namespace=shop',
      '--output=json',
      '--set=--kube-token=x',
      '--values=a.yaml,b.yaml',
      '--set-file=a\\.b=c,d=e',
      '--description=',
    ],
    files: ['a.yaml', 'b.yaml', 'c', 'e'],
  })
})

test('reads a shorthand as its verb does', () => {
  expect(requireAllowedCommand(['-n', 'shop', 'list', '-af', 'web']).flags).toEqual([
    '--namespace=shop',
    '--all',
    '--filter=web',
  ])
})

test.each([
  '--kubeconfig=x',
  '--kube-context=x',
  '--kube-apiserver=x',
  '--kube-as-user=x',
  '--repo=x',
  '--dependency-update',
  '--enable-dns',
  '--post-renderer=x',
  '--name-template=x',
  '--output-dir=x',
  '--verify',
])('refuses %s by name, also after "--" and for a verb that reads', (flag) => {
  const message = `${flag.split('=')[0]} is refused`
  expect(() => requireAllowedCommand([...PLAN, flag])).toThrow(message)
  expect(() => requireAllowedCommand(['get', 'values', '--', flag])).toThrow(message)
})

test.each([
  ['--values=http://127.0.0.1/a', 'names a URL'],
  ['--values=a.yaml,OCI://host/a', 'names a URL'],
  ['--values="http://127.0.0.1/a"', 'has a quote'],
  ['--values=-', 'not a file'],
  ['--values=docs', 'not a file'],
  ['--set-file=a=b,c=https://host/a', 'names a URL'],
  ['--set-file=a={http://host/a}', 'needs KEY=PATH'],
  ['--set-file=a=ht\\tp://host/a', 'needs KEY=PATH'],
])('refuses %s', (flag, message) => {
  expect(() => requireAllowedCommand([...PLAN, flag])).toThrow(message)
})

test.each(['oci://host/web', 'https://host/web.tgz', 'bitnami/nginx', 'docs'])('refuses the chart %s', (chart) => {
  expect(() => requireAllowedCommand(['template', 'web', chart])).toThrow('Charts must be local')
  expect(() => requireAllowedCommand(['show', 'crds', chart])).toThrow('Charts must be local')
})

test.each([[['uninstall', 'web']], [['plugin', 'list']], [['constructor']], [['install', 'web', CHART]]])(
  'refuses %j, which does more than read',
  (args) => expect(() => requireAllowedCommand(args)).toThrow('only to plan a release and to read'),
)

test('takes only those paths for ignored that Helm does not read', () => {
  mkdirSync(join(directory, 'results'))
  writeFileSync(join(directory, 'tests'), '')
  writeFileSync(join(directory, '.helmignore'), '# a\nresults/\ntests/\r\n*.bak\n/top\nci/*.yaml\n!b\n')
  const isIgnored = readIgnoreRules(directory)
  const ignored = ['results', 'x.bak', 'sub/x.bak', 'top', 'ci/x.yaml']
  const kept = ['a', 'b', 'tests', 'xbak', 'sub/top', 'ci/sub/x.yaml', 'sub/ci/x.yaml']
  expect([...ignored, ...kept].filter((name) => isIgnored(join(directory, name)))).toEqual(ignored)
})

test.each([
  ['a?c', 'aéc', 'ac'],
  ['a?c', 'a😀c', 'abbc'],
  ['a/\\w', 'templates/.a', 'a/b'],
  ['/a?c', 'abc', 'a/c'],
  ['v[0-9x]', 'v7', 'v-'],
  ['  my notes (1)+ \r', 'my notes (1)+', 'my notes 1'],
  ['\uFEFFa', 'a', 'b'],
  ['#a', 'templates/.a', '#a'],
  ['[^a]\n[z-a]\n\\w', 'templates/.a', 'a'],
])('the rules %j ignore %s, but not %s', (rules, ignored, kept) => {
  writeFileSync(join(directory, '.helmignore'), rules)
  expect([ignored, kept].map((name) => readIgnoreRules(directory)(join(directory, name)))).toEqual([true, false])
})
