/** A name that a release has published may disappear only if the changelog tells users what to write instead. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }
import { listPublicNames } from './names.ts'

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8')
const CHANGELOG = read('../../../docs/CHANGELOG.md')
const RELEASES = readdirSync(new URL('.', import.meta.url)).flatMap((file) => /^(.*)\.txt$/.exec(file)?.[1] ?? [])

/**
 * Returns the released names that are gone, and that no later entry of the changelog mentions. An entry is a paragraph,
 * a list item or a table row, and must have the name and its direct owner as code. A removed owner stands for its members.
 */
function findSilentRemovals(released: string[], present: string[], changelog: string, version: string): string[] {
  const [laterChanges = ''] = changelog.split(`\n## ${version}\n`)
  const entries = laterChanges
    .split(/\n(?=\n| *[-|] )/)
    .map((entry) => entry.match(/`[^`]+`/g)?.flatMap((code) => code.split(/[^\w$/-]+/)) ?? [])
  const removed = new Set(released)
  for (const line of present) removed.delete(line)
  return [...removed].filter((line) => {
    const words = line.split(' ')
    if (removed.has(words.slice(0, -1).join(' '))) return false
    const wanted = words.slice(1).slice(-2)
    return !entries.some((entry) => wanted.every((word) => entry.includes(word)))
  })
}

test.each(RELEASES)('every name of %s exists, or the changelog explains its removal', async (version) => {
  const released = read(`${version}.txt`).trimEnd().split('\n')
  expect(CHANGELOG).toContain(`\n## ${version}\n`)
  expect(
    findSilentRemovals(released, await listPublicNames(), CHANGELOG, version),
    'Restore these names, or give the upgrade step in docs/CHANGELOG.md, with the last two words as code',
  ).toEqual([])
})

test('the changelog begins with the present version, and each earlier one has its list of names', () => {
  const [latest, ...earlier] = [...CHANGELOG.matchAll(/^## (.*)/gm)].map(([, version]) => version)
  expect(latest).toBe(manifest.version)
  expect(RELEASES).toEqual(expect.arrayContaining(earlier))
})

test('the list has every sort of name', async () => {
  expect(await listPublicNames()).toEqual(
    expect.arrayContaining([
      'assumption: unknown-image',
      'command: run --json',
      'config: images readyAfter',
      'export: kube-orrery ClusterOptions nodes',
      'export: kube-orrery Cluster runUntil',
      'export: kube-orrery/machines replicaSetMachine',
      'export: kube-orrery/vitest scenarioTest',
      'fault: partition from',
      'finding: unexplained',
      'warning: late-crash',
    ]),
  )
})

const RELEASED = ['command: run', 'command: run --json', 'command: test', 'command: test --json', 'warning: late']
const WITHOUT_FLAG = RELEASED.filter((line) => line !== 'command: run --json')

test.each([
  ['nothing is removed', RELEASED, '', []],
  ['a removal has no entry', WITHOUT_FLAG, '', ['command: run --json']],
  ['an entry names the removal', WITHOUT_FLAG, '- `orrery run --json` is gone.', []],
  ['the entry is about another owner', WITHOUT_FLAG, '- `test --json`\n- `run`', ['command: run --json']],
  ['the entry has a longer name', WITHOUT_FLAG, '- `run --json-lines`', ['command: run --json']],
  ['the name is only an English word', RELEASED.slice(0, -1), '- It is late.', ['warning: late']],
  ['an owner is removed with its members', RELEASED.slice(2), '', ['command: run']],
])('the guard judges rightly if %s', (_, present, entry, expected) => {
  const changelog = `# Changelog\n\n## 2.0.0\n\n${entry}\n\n## 1.0.0\n\n- \`run --json\` and \`late\` are new.\n`
  expect(findSilentRemovals(RELEASED, present, changelog, '1.0.0')).toEqual(expected)
})
