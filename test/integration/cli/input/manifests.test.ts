import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { expandInputPath, loadManifestPaths } from '#cli/input/manifests'
import { loadManifests } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { hasKubectl } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { profile as v132 } from '#test/support/profile'

const directory = createTempDirectory()
const writeFixture = (name: string, text: string): string => {
  const path = join(directory, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

test('a file expands to itself and a folder to its manifests', () => {
  const web = writeFixture('web.yaml', WEB_DEPLOYMENT_YAML)
  writeFixture('notes.md', '#')
  expect(expandInputPath(web)).toEqual([web])
  expect(expandInputPath(directory)).toEqual([web])
  expect(loadManifestPaths([directory], v132).manifests.map(({ object }) => object.kind)).toEqual(['Deployment'])
})
test('a baseline among the manifests gets no notice, and a manifest with such a name is read', () => {
  const manifest = writeFixture('named/pod-security.baseline.yaml', WEB_DEPLOYMENT_YAML)
  writeFixture('named/staging.baseline.yaml', 'format: 1\nexperiments: [deploy]\n')
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect(expandInputPath(dirname(manifest))).toEqual([manifest])
  expect(write).not.toHaveBeenCalled()
  write.mockRestore()
})
test('rejects a scenario file as a manifest', () => {
  expect(() => loadManifestPaths([writeFixture('scenario.ts', '')], v132)).toThrow(/scenario\.ts: not a manifest/)
})

const service = (name: string, port: number, namespace = 'default') =>
  `---\napiVersion: v1\nkind: Service\nmetadata:\n  name: ${name}\n  namespace: ${namespace}\nspec:\n  ports:\n    - port: ${port}\n`

test('each rejected object is reported at its own position', async () => {
  writeFixture('rejected/a.yaml', service('web', 80) + service('web', 70_000, 'kube-system'))
  writeFixture('rejected/nested/b.yaml', service('db', 70_001, 'absent'))
  writeFixture('rejected/package.json', '{}')
  const folder = join(directory, 'rejected')
  const { code, err } = await runCliCommand(runCommand(), folder)
  expect(code).toBe(2)
  expect(err).toMatch(/Skipping .*package.json/)
  expect((await runCliCommand(runCommand(), folder)).err).not.toContain('Skipping')
  expect(err).toMatch(/a.yaml:18:13: spec.ports\[0\].port: .* \(Service\/kube-system\/web\)/)
  expect(err).toMatch(/b.yaml:9:13: spec.ports\[0\].port: .* \(Service\/absent\/db\)/)
  const objects = await loadManifests(join(folder, 'a.yaml'))
  expect(() => createCluster({ nodes: 0 }).apply(objects)).toThrow('a.yaml:18:13')
})

test('builds an overlay without its base, and traces objects to their files', (context) => {
  skipUnlessInstalled(context, 'kubectl', hasKubectl())
  const file = writeFixture('app/base/services.yaml', service('web', 80) + service('web-admin', 80))
  writeFixture('app/base/kustomization.yaml', 'resources: [services.yaml]')
  writeFixture('app/test/kustomization.yaml', 'resources: [../base]\nnamePrefix: test-')
  const load = () => loadManifestPaths([join(directory, 'app')], v132).manifests
  expect(load().map(({ object, source }) => [object.metadata, source?.file, source?.line])).toEqual([
    [{ name: 'test-web', namespace: 'default' }, file, 2],
    [{ name: 'test-web-admin', namespace: 'default' }, file, 11],
  ])
  writeFixture('app/prod/kustomization.yaml', 'resources: [../base]')
  expect(load).toThrow(/several kustomize overlays of the same base; pass one of .*prod, .*test/)
})

test('names the tool that an input needs', ({ onTestFinished }) => {
  vi.stubEnv('PATH', directory)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(() => loadManifestPaths([writeFixture('chart/Chart.yaml', '')], v132)).toThrow('helm is not on the PATH')
  expect(() => loadManifestPaths([writeFixture('k/kustomization.yaml', '')], v132)).toThrow(
    'neither kustomize nor kubectl',
  )
})

test('rejects options that cannot apply', () => {
  expect(() => loadManifestPaths([], v132, { set: ['a=b'] })).toThrow('need a Helm chart')
  expect(() => loadManifestPaths([], v132, { namespace: 'My Shop' })).toThrow('invalid namespace')
})

test('loadManifests reads for the default release, unless it is given a cluster', async () => {
  const file = writeFixture(
    'newer/rule.yaml',
    'apiVersion: resource.k8s.io/v1\nkind: DeviceTaintRule\nmetadata: {name: a}',
  )
  await expect(loadManifests(file)).rejects.toThrow('the simulated Kubernetes version is 1.36')
  const cluster = createCluster({ kubernetesVersion: '1.37', apiOnly: true })
  expect(await loadManifests(file, { cluster })).toHaveLength(1)
})
