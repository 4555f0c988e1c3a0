/** Searches the outputs of an application whose credentials are in no Secret. See docs/SECURITY.md. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { beforeEach, expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { resetFilter } from '#cli/output/filter'
import { createCluster } from '#cli/public-api/index'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()
const CANARY = /Zq7-\w+|walrus|482155/g
const APPLICATION = `${WEB_DEPLOYMENT_YAML}          args: [--api-token=Zq7-flag-1, --password, walrus, --admin-pw=$(DB_PASSWORD)]
          env:
            - { name: DB_PASSWORD, value: walrus }
            - { value: '482155', name: ADMIN_PASSCODE }
            - { name: DB, value: 'Server=db;Password=Zq7-connection-1' }
            - { name: MAX_TOKENS, value: '4096' }
          readinessProbe:
            httpGet: { port: 80, path: /?token=Zq7-query-1, httpHeaders: [{ name: Authorization, value: Bearer Zq7-header-1 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: web, annotations: { example.com/api-key: Zq7-annotation-1 } }
data:
  app.yaml: |
    smtp: { host: mail-1, password: Zq7-file-1 }
    password: walrus
`

function write(name: string, content: string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

const unpack = (text: string): string =>
  text.replaceAll(/(?<=application\/gzip">)[^<]+/g, (data) => String(gunzipSync(Buffer.from(data, 'base64'))))

/** Returns what a command prints, and the files of `flags`. */
async function collectOutputs(command: Parameters<typeof runCliCommand>[0], args: string[], flags: string[]) {
  resetFilter()
  const files = flags.map((flag) => join(directory, flag))
  const { out, err, code } = await runCliCommand(command, ...args, ...flags.map((flag, i) => `--${flag}=${files[i]}`))
  expect(code, err).toBeLessThanOrEqual(1)
  return [out, ...files.map((file) => unpack(readFileSync(file, 'utf8')))]
}

beforeEach(resetFilter)

test('reports have no credential, and still have the other settings', async () => {
  const args = [write('app.yaml', APPLICATION), '--nodes=1']
  const run = await collectOutputs(runCommand(), [...args, '--json'], ['report', 'junit'])
  const { token } = JSON.parse(run[0] ?? '')
  // The recording keeps the real values, so that the replay is exact.
  expect(readFileSync(token, 'utf8')).toContain('Zq7-flag-1')
  const replay = await collectOutputs(replayCommand(), [token], ['report'])
  const check = await collectOutputs(checkCommand(), [...args, '--experiment=deploy', '--json'], ['report', 'sarif'])
  expect([...run, ...replay, ...check].join('\n').match(CANARY)).toBeNull()
  for (const report of [run[1], replay[1]]) expect(report).toMatch(/MAX_TOKENS[\\":,]+value[\\":]+4096.*/)
  for (const report of [run[1], replay[1]]) expect(report).toContain('host: mail-1, password: ')
})

test.each([
  ['DB_PASSWORD', /\.json$/],
  ['DB_USER', /^orrery1\./],
])('with a word in %s, the token of --json matches %s', async (name, expected) => {
  const manifest = `${WEB_DEPLOYMENT_YAML}          env: [{ name: ${name}, value: walrus }]`
  const [json = ''] = await collectOutputs(runCommand(), [write('word.yaml', manifest), '--nodes=1', '--json'], [])
  expect(JSON.parse(json).token).toMatch(expected)
})

test("a new cluster's own objects have no credential", () => {
  const cluster = createCluster({ nodes: 1, cni: 'calico' })
  cluster.run('10s')
  expect(getRedactor(cluster).state).toMatchObject({ secrets: [], settings: [] })
})
