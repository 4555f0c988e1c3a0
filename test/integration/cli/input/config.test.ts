import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { drawCommand } from '#cli/commands/draw'
import { runCommand } from '#cli/commands/run'
import { createCommandWithClusterFlags } from '#cli/input/options'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const folder = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
const pod = write(
  'pod.yaml',
  '{ apiVersion: v1, kind: Pod, metadata: { name: web }, spec: { containers: [{ name: web, image: nginx }] } }',
)

test('a pod runs on nodes of which the config gives only the CPUs', async () => {
  const config = write('partial.yaml', 'nodes: 1\ncapacity: { cpu: "8" }')
  expect(await runCliCommand(runCommand(), pod, '--config', config)).toMatchObject({ code: 0 })
})

test.each([
  ['a.yaml', 'check:\n  suppress:\n  - object:\n    reason: to do', ':3: check.suppress[0].object: expected a pattern'],
  ['b.yaml', 'nodes: 1\nnodePool:\n- name: a', ':2: nodePool: unknown field; did you mean "nodePools"?'],
  ['c.yaml', 'nodePools:\n- { name: a, size: 1 }\n- name: b', ':3: nodePools[1].size: is required'],
  ['d.yaml', 'nodes: 1\n\netcd: 3', ':3: etcd: 3 etcd members need 3 control planes'],
  ['e.yaml', '- nodes', ':1: expected an object, but got a list'],
  ['f.json', '{\n"__proto__": {} }', ':2: __proto__: unknown field'],
  [
    'g.mjs',
    'export default { diskTime: NaN }',
    ': diskTime: expected a duration such as 90s, 2m or 500ms, but got NaN',
  ],
  ['h.mjs', 'export const nodes = 1', ': has no default export'],
])('an invalid %s exits with 2 and names the file, the line and the path', async (name, text, message) => {
  const config = write(name, text)
  const result = await runCliCommand(checkCommand(), pod, '--config', config)
  expect(result).toMatchObject({ code: 2, out: '', err: expect.stringContaining(config + message) })
})

test('draw knows the custom kinds of the config file', async () => {
  const config = write(
    'kinds.yaml',
    'resources: [{ group: example.com, version: v1, kind: Widget, plural: widgets, namespaced: true }]',
  )
  const { err } = await runCliCommand(drawCommand(), 'widget', '--config', config)
  expect(err).toContain('no machine is about widgets')
})

test('an invalid flag value exits with 2 and names the flag', async () => {
  const result = await runCliCommand(runCommand(), pod, '--proxy-mode', 'ipv')
  expect(result).toMatchObject({ code: 2, err: expect.stringContaining('--proxy-mode: unknown value "ipv"') })
})

test('--no-config neither runs nor reads the config file of the working directory', async () => {
  const marker = join(folder, 'ran')
  const config = write(
    'orrery.config.mjs',
    `import { writeFileSync } from 'node:fs'\nwriteFileSync(${JSON.stringify(marker)}, '')\nexport default { nodes: 7 }`,
  )
  let values: unknown
  const run = (...args: string[]) =>
    runCliCommand(
      createCommandWithClusterFlags('any').action(({ loadedConfig }) => {
        values = loadedConfig?.values
      }),
      ...args,
    )
  const directory = process.cwd()
  process.chdir(folder)
  try {
    expect(await run('--no-config')).toMatchObject({ code: 0 })
    expect([existsSync(marker), values]).toEqual([false, undefined])
    await run()
    expect([existsSync(marker), values]).toEqual([true, { nodes: 7 }])
  } finally {
    process.chdir(directory)
    rmSync(config)
  }
})
