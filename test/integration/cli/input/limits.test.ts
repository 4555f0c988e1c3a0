import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { constants, deflateRawSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { getNewestApiProfile } from '#api/versions/profile'
import { runCommand } from '#cli/commands/run'
import { runTool } from '#cli/common/run-tool'
import { enableKubectlFiles } from '#cli/input/kubectl-files'
import { loadManifestPaths } from '#cli/input/manifests'
import { readRecording } from '#cli/testing/runs/recording'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'

const directory = createTempDirectory()
const MIB = 2 ** 20
const TOO_LARGE = 'exceeds the limit on the size of a file, which is 50 MiB'
const TOO_MANY_ENTRIES = 'exceeds the limit on the number of entries in a file'
const MANY_ENTRIES = `a: [${'1,'.repeat(2_000_001)}]`

/** @param size Pads the file with zeros, which take no room on most disks. */
function write(name: string, text: string, size?: number): string {
  const file = join(directory, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  if (size !== undefined) truncateSync(file, size)
  return file
}

const web = write('web.yaml', WEB_DEPLOYMENT_YAML)
const large = write('large/web.yaml', WEB_DEPLOYMENT_YAML, 50 * MIB + 1)
const dense = write('dense.yaml', MANY_ENTRIES)

test.each([
  ['a manifest', [large], `${large}: ${TOO_LARGE}`],
  ['a manifest in a folder', [dirname(large)], `${large}: ${TOO_LARGE}`],
  ['an export', ['--from', large], `${large}: ${TOO_LARGE}`],
  ['a config file', [web, '--config', dense], `${dense}: ${TOO_MANY_ENTRIES}`],
  ['values', [writeChartOf(directory, []), '--values', dense], `${dense}: ${TOO_MANY_ENTRIES}`],
  ['a resource of a kustomization', [dirname(write('kustomization.yaml', 'resources: [large/web.yaml]'))], TOO_LARGE],
])('the command line refuses %s beyond a limit', async (_, args, message) => {
  expect(await runCliCommand(runCommand(), ...args)).toMatchObject({ code: 2, err: expect.stringContaining(message) })
})

test('a large file that is no manifest does not keep its folder from loading', () => {
  write('app/data.json', '[]', 50 * MIB + 1)
  const folder = dirname(write('app/web.yaml', WEB_DEPLOYMENT_YAML))
  expect(loadManifestPaths([folder], getNewestApiProfile()).manifests).toHaveLength(1)
})

test('the library refuses a path, a text and the file of a command', () => {
  enableKubectlFiles()
  const cluster = createCluster({ apiOnly: true })
  expect(() => cluster.apply(large)).toThrow(TOO_LARGE)
  expect(() => cluster.apply(`${MANY_ENTRIES}\n`)).toThrow(TOO_MANY_ENTRIES)
  expect(() => cluster.kubectl(['apply', '-f', large])).toThrow(TOO_LARGE)
  expect(() => cluster.kubectl(['apply', '-f', dense])).toThrow(TOO_MANY_ENTRIES)
})

test('a tool that prints without end is stopped', () => {
  const script = "for (;;) try { fs.writeSync(1, 'x'.repeat(65536)) } catch {}"
  expect(() => runTool('chart', process.execPath, ['-e', script], {})).toThrow(TOO_LARGE)
})

test("a test's helm refuses large values", (context) => {
  useHelm(context, 4)
  const cluster = createCluster({ apiOnly: true })
  expect(() => cluster.helm(['install', 'app', writeChartOf(directory, []), '-f', dense])).toThrow(TOO_MANY_ENTRIES)
})

/** Returns a token that unpacks to so many MiB of one character. */
function createToken(character: string, mebibytes: number): string {
  const block = deflateRawSync(character.repeat(MIB), { finishFlush: constants.Z_FULL_FLUSH })
  const blocks = Array.from({ length: mebibytes }, () => block)
  return `orrery1.${Buffer.concat([...blocks, deflateRawSync('')]).toString('base64url')}`
}

test('a small token that unpacks to too much is refused', () => {
  expect(() => readRecording(createToken(' ', 257))).toThrow('the size of an unpacked token, which is 256 MiB')
  expect(() => readRecording(createToken('[', 20))).toThrow('the number of entries in a token, which is 20,000,000')
})

test('a recording may be larger than a manifest', () => {
  const padded = write('padded.json', `{"version":0}${' '.repeat(50 * MIB)}`)
  expect(() => readRecording(padded)).toThrow('has version 0')
  expect(() => readRecording(write('huge.json', '{', 513 * MIB))).toThrow('the size of a recording, which is 512 MiB')
})
