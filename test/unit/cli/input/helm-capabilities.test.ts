import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { create as createArchive } from 'tar'
import { expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { createTempDirectory, runCliCommand } from '../helpers.ts'

const directory = createTempDirectory()

function createChart(name: string, asked: readonly string[]): string {
  const chart = join(directory, name)
  const data = asked.map((version, i) => `  k${i}: '{{ $.Capabilities.APIVersions.Has "${version}" }}'\n`).join('')
  mkdirSync(join(chart, 'templates'), { recursive: true })
  writeFileSync(join(chart, 'Chart.yaml'), `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n`)
  writeFileSync(
    join(chart, 'templates/a.yaml'),
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\ndata:\n${data}`,
  )
  return chart
}

test('reports the group versions that a chart asks for and only Helm has', async (context) => {
  skipUnlessInstalled(context, 'helm', spawnSync('helm', ['version']).error === undefined)
  const chart = createChart('app', ['policy/v1', 'policy/v1beta1', 'batch/v1beta1/CronJob', 'example.com/v1'])
  createChart('sub', ['batch/v1beta1'])
  mkdirSync(join(chart, 'charts'))
  createArchive({ file: join(chart, 'charts/sub-1.0.0.tgz'), cwd: directory, gzip: true, sync: true }, ['sub'])
  const { code, err } = await runCliCommand(runCommand(), chart, '--api-only', '--kube-version', '1.32')
  expect(code).toBe(0)
  expect(err.match(/\S+: Helm says .*? serve it/g)).toEqual([
    `${chart}/charts/sub-1.0.0.tgz: Helm says that batch/v1beta1 is available, but Kubernetes 1.32 does not serve it`,
    `${chart}/templates/a.yaml: Helm says that policy/v1beta1 is available, but Kubernetes 1.32 does not serve it`,
  ])
})
