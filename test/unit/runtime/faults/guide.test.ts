import { readFileSync } from 'node:fs'
import * as v from 'valibot'
import { expect, test } from 'vitest'
import { REQUEST_FILTER_FIELDS, WATCH_FILTER_FIELDS } from '#runtime/faults/definition'
import { FAULT_KINDS, type FaultKind, getAllFaultFields, getFaultDefinition } from '#runtime/faults/kinds'
import { DEFAULT_RANDOM_FAULT_KINDS } from '#runtime/faults/random'

const GUIDE = `${import.meta.dirname}/../../../../docs/reference/faults.md`

function formatFields(kind: FaultKind): string {
  const { positional, inPods } = getFaultDefinition(kind)
  const fields = getAllFaultFields(kind)
  const own = Object.entries(fields).filter(
    ([name]) => !('clients' in fields && name in REQUEST_FILTER_FIELDS) && name !== 'chosen',
  )
  const filters = 'verb' in fields ? 'all filters' : Object.keys(WATCH_FILTER_FIELDS).map((name) => `[\`${name}\`]`)
  const isAlternative = (name: string) => inPods !== undefined && [positional[0], 'pods'].includes(name)
  const format = (name: string, schema: unknown) =>
    isAlternative(name) || v.is(schema as v.GenericSchema, undefined) ? `[\`${name}\`]` : `\`${name}\``
  return ['clients' in fields ? filters : [], own.map(([name, schema]) => format(name, schema))].flat().join(', ')
}

function formatRow(kind: FaultKind): string {
  const { summary, isInstant, isDestructive, pickRandom, pickRandomForPods } = getFaultDefinition(kind)
  const selection = DEFAULT_RANDOM_FAULT_KINDS.includes(kind) ? 'default' : isDestructive ? 'named' : 'all'
  const forPods = isDestructive ? 'named' : 'pods'
  const random =
    [...new Set([pickRandom && selection, pickRandomForPods && forPods])].filter(Boolean).join(', ') || 'never'
  return `| \`${kind}\` | ${formatFields(kind)} | ${summary} | ${isInstant ? 'no' : 'yes'} | ${random} |`
}

test('the guide lists every kind', { tags: 'update' }, async () => {
  const table = ['| Kind | Fields | Effect | Lasts | Random |', '|---|---|---|---|---|', ...FAULT_KINDS.map(formatRow)]
  const guide = readFileSync(GUIDE, 'utf8')
  const generated = guide.replace(/(?<=<!-- kinds -->\n).*(?=<!-- \/kinds -->)/s, `\n${table.join('\n')}\n\n`)
  expect(generated).toContain('| `crash` |')
  await expect(generated).toMatchFileSnapshot(GUIDE)
})

test('the equivalents of Chaos Mesh and Litmus experiments are kinds', () => {
  const [, section = ''] = readFileSync(GUIDE, 'utf8').split('## Coming from Chaos Mesh or Litmus')
  const rows = section.match(/^\| .*/gm)?.slice(1) ?? []
  const names = rows.flatMap((row) => row.split('|')[3]?.replaceAll('`', '').trim().split(', '))
  expect(names).toContain('crash')
  for (const name of names) expect([...FAULT_KINDS, 'None']).toContain(name)
})
