import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()
const [file, manifest] = [join(directory, 'scenario.ts'), join(directory, 'web.yaml')]
writeFileSync(manifest, WEB_DEPLOYMENT_YAML)
writeFileSync(
  file,
  `import { scenario } from 'kube-orrery'
export default scenario('quick start', { nodes: 1 }, ({ eventually }) => {
  eventually('a pod exists', (c) => c.get('pods').length > 0, { within: '10s' })
})`,
)
const check = (flags: string) => runCliCommand(testCommand() as never, file, manifest, ...flags.split(' '))
const SEARCH = '--systematic --controllers deployment --budget 1'

const writeOperator = (name: string, earlyReturn: string): string => {
  writeFileSync(
    join(directory, name),
    `import { defineController, scenario } from 'kube-orrery'
const controller = defineController({
  for: { group: 'example.com', kind: 'Database' },
  reconcile({ metadata: { name } }, { client }) {
    ${earlyReturn}
    client.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name } })
    client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
  },
})
export default scenario('database', { nodes: 1, controllers: [controller] }, ({ apply, runUntil }) => {
  apply({ apiVersion: 'example.com/v1', kind: 'Database', metadata: { name: 'db' } })
  runUntil((c) => c.exists('secrets', 'db'))
})`,
  )
  return join(directory, name)
}

test('injects faults at the writes for manifests on the command line', async () => {
  const { out, code } = await check(`${SEARCH} --faults crash --json`)
  expect(code).toBe(1)
  expect(JSON.parse(out)).toMatchObject([{ status: 'failed', failures: [{ faults: [{ kind: 'crash' }] }] }])
})

test('the replay of a different final state fails until the bug is fixed', async () => {
  const buggy = writeOperator('buggy.ts', "if (client.get('secrets', name) !== undefined) return")
  const flags = '--systematic --faults crash --budget 1 --within 10s --json'.split(' ')
  const { out } = await runCliCommand(testCommand() as never, buggy, ...flags)
  const [{ object, token }] = JSON.parse(out)[0].failures
  expect(object).toBe('ConfigMap/default/db')
  expect(await runCliCommand(replayCommand(), token, buggy)).toMatchObject({
    code: 1,
    out: expect.stringContaining('missing ConfigMap default/db'),
  })
  expect(await runCliCommand(replayCommand(), token, writeOperator('fixed.ts', ''))).toMatchObject({ code: 0 })
})

test('a pass states its coverage', async () => {
  const { out, code } = await check(`${SEARCH} --faults lose-response`)
  expect(code).toBe(0)
  expect(out).toMatch(/PASS {2}quick start.*Single faults: 1 of \d+.*other message orders were not searched/s)
})

test('a budget in time that the runs without faults use up is inconclusive', async () => {
  const { out, code } = await check('--systematic --controllers deployment --faults lose-response --budget 1ms')
  expect(code).toBe(2)
  expect(out).toMatch(/the budget ran out first.*INCONCLUSIVE/s)
  expect(out).toContain('all faults, because the budget ran out during the runs without faults')
})

test.each([
  ['- property: a\n  reason: ""', /accepted.yaml:2: .*reason why/],
  ['- { property: a, reason: b, objekt: c }', /accepted.yaml:1: .*objekt/],
  ['property: a', /accepted.yaml:1: .*a list/],
  ['- [', /accepted.yaml: .*line 1/],
])('rejects the accepted findings %j', async (text, message) => {
  const accepted = join(directory, 'accepted.yaml')
  writeFileSync(accepted, text)
  expect(await check(`--systematic --accepted ${accepted}`)).toMatchObject({
    code: 2,
    err: expect.stringMatching(message),
  })
})

test.each(['--depth 1', '--no-final-state'])('%s needs --systematic', async (flags) => {
  expect(await check(flags)).toMatchObject({ code: 2, err: expect.stringContaining('needs --systematic') })
})

test('rejects a kind of fault that has no place at a write', async () => {
  expect(await check('--systematic --faults power')).toMatchObject({
    code: 2,
    err: expect.stringContaining('one or more of crash'),
  })
})
