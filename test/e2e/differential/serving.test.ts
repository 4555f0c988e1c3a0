/** Runs `serve` as a subprocess against a real etcd, if installed, with a manifest that the API server rejects. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createTempDirectory, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { getInstalledEtcdVersion, type RealEtcd, startEtcd } from '#test/support/real-etcd'

let realEtcd: RealEtcd | undefined
beforeAll(async () => {
  if (getInstalledEtcdVersion() !== undefined) realEtcd = await startEtcd()
}, 60_000)
afterAll(() => realEtcd?.stop())

const tempDir = createTempDirectory()

test('reports the file, line and field of a rejected manifest and exits with code 2', (context) => {
  skipUnlessInstalled(context, 'etcd', realEtcd !== undefined)
  const manifestPath = join(tempDir, 'refused.yaml')
  writeFileSync(manifestPath, WEB_DEPLOYMENT_YAML.replace('app: web } }\n  template', 'app: other } }\n  template'))
  const flags = ['--etcd-servers', (realEtcd as RealEtcd).url, '--apply', manifestPath, '--port', '0']
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['cli/orrery.js', 'serve', ...flags, '--kubeconfig', join(tempDir, 'kubeconfig')],
    { encoding: 'utf8', timeout: 100_000 },
  )
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' })
  expect(stderr).toMatch(/refused\.yaml:9:25: spec\.template\.metadata\.labels: .*selector/)
}, 120_000)
