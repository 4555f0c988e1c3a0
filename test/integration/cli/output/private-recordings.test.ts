/** A replay token is printed only if the run holds nothing that is redacted. See docs/SECURITY.md. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { resetFilter } from '#cli/output/filter'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { expectFileMode } from '#test/support/prerequisites'

const directory = createTempDirectory()
beforeEach(resetFilter)
afterEach(() => vi.unstubAllEnvs())

let fileCount = 0
function write(extension: string, content: string): string {
  const file = join(directory, `${fileCount++}.${extension}`)
  writeFileSync(file, content)
  return file
}

const writeFailingScenario = (body: string): string =>
  write(
    'mjs',
    `export default { name: 'test ${fileCount}', options: { nodes: 0 }, body({ kubectl, assert }) { ${body}; assert(false, 'no') } }`,
  )
const toManifest = (kind: string, fields: string): string =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: { name: db }\n${fields}\n`
const CREATE_SECRET = "kubectl('create secret generic db --from-literal=pin=417')"

test.each([
  ['a Secret', toManifest('Secret', 'stringData: { password: tulip-9-harbour }')],
  ['a value that is too short to search for', toManifest('Secret', "stringData: { pin: '417' }")],
  ['a password in a URL', toManifest('ConfigMap', 'data: { url: "redis://:tulip@cache" }')],
])('the token of a run with %s is the path of a private file, which replays', async (_, manifest) => {
  const { out } = await runCliCommand(runCommand(), write('yaml', manifest), '--nodes=0', '--json')
  const { token } = JSON.parse(out)
  expect(token).toMatch(/results.run-\w+\.json$/)
  expectFileMode(token, 0o600)
  expect(await runCliCommand(replayCommand(), token)).toMatchObject({ code: 0, err: '' })
})

test('each test of a file has a token or a path, according to its own Secrets', async () => {
  const files = [writeFailingScenario(CREATE_SECRET), writeFailingScenario("kubectl('get pods')")]
  const { out } = await runCliCommand(testCommand(), ...files, '--seeds=1', '--faults=none', '--json')
  const [secret, plain] = JSON.parse(out)
  expect([secret.token, secret.failures[0].token]).toEqual(Array(2).fill(expect.stringMatching(/\.json$/)))
  expect([plain.token, plain.failures[0].token]).toEqual(Array(2).fill(expect.stringMatching(/^orrery1\./)))
})

test('without a results folder, Replay has a token only for a run without Secrets', async () => {
  vi.stubEnv('ORRERY_RESULTS_DIR', join(write('txt', ''), 'results'))
  const findArgument = async (file: string) =>
    /Replay: .* replay '?([^\s']+)/.exec((await runCliCommand(runCommand(), file)).out)?.[1] ?? ''
  const useTemporaryFolder = (folder: string) => {
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, folder)
  }
  expect(await findArgument(writeFailingScenario("kubectl('get pods')"))).toMatch(/^orrery1\./)

  const scenario = writeFailingScenario(CREATE_SECRET)
  useTemporaryFolder(join(directory, 'missing'))
  expect(await findArgument(scenario)).toBe('<redacted>')
  useTemporaryFolder(directory)
  const file = await findArgument(scenario)
  expectFileMode(file, 0o600)
  expect((await runCliCommand(replayCommand(), file, scenario)).code).toBe(1)
})
