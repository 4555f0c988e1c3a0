import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { translateApiserverFlags } from '#cli/serve/envtest/apiserver-flags'
import { writeEnvtestAssets } from '#cli/serve/envtest/assets'
import { TestControlPlane } from '#test/support/envtest'
import { skipOnWindows } from '#test/support/prerequisites'

function createDirectory(): string {
  skipOnWindows('the POSIX shell in which the stand-ins run')
  const directory = mkdtempSync(join(tmpdir(), "orrery's assets-"))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

it.each([
  { nodes: undefined, clusterIP: '10.0.0.1' },
  { nodes: 1, clusterIP: '10.96.0.1' },
])("serves with envtest's certificates and flags (nodes: $nodes)", async ({ nodes, clusterIP }) => {
  const directory = createDirectory()
  writeEnvtestAssets(directory, {
    kubernetesVersion: '1.34',
    featureGates: { ImageVolume: true, PodLevelResources: true },
    ...(nodes !== undefined && { nodes }),
  })
  const plane = new TestControlPlane()
  onTestFinished(() => plane.stop())
  await plane.start(join(directory, 'etcd'), join(directory, 'kube-apiserver'), [
    '--feature-gates',
    'PodLevelResources=false',
    '--feature-gates=ContainerRestartRules=true',
    '--runtime-config=api/all=true',
  ])
  const read = async (path: string) => JSON.parse((await plane.request(`/api/v1/${path}`)).body.toString())
  expect((await read('nodes')).items).toHaveLength(nodes ?? 0)
  expect((await read('services')).items).toMatchObject([{ spec: { clusterIP } }])
  const restartPolicyRules = [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }]
  const pod = {
    metadata: { name: 'p' },
    spec: {
      serviceAccountName: 'missing',
      resources: { limits: { cpu: '1' } },
      volumes: [{ name: 'v', image: { reference: 'data:1' } }],
      containers: [{ name: 'c', image: 'nginx', restartPolicy: 'Never', restartPolicyRules }],
    },
  }
  expect((await plane.request('/api/v1/namespaces/default/pods', pod)).status).toBe(201)
  // The gates that envtest passes are added to those of the stand-in, and override them.
  const { spec } = await read('namespaces/default/pods/p')
  expect(spec).not.toHaveProperty('resources')
  expect(spec).toMatchObject({ volumes: pod.spec.volumes, containers: [{ restartPolicyRules }] })
  expect((await plane.request('/apis')).headers.warning).toBe(
    '299 - "kube-orrery ignores the kube-apiserver flag --runtime-config=api/all=true"',
  )
})

it('replaces its own files, but never a real binary', () => {
  const [own, real] = [createDirectory(), createDirectory()]
  writeEnvtestAssets(own)
  writeEnvtestAssets(own, { nodes: 2 })
  writeFileSync(join(real, 'kubectl'), 'ELF')
  expect(() => writeEnvtestAssets(real)).toThrow('refusing to overwrite kubectl')
  expect(readdirSync(real)).toEqual(['kubectl'])
})

it('forwards kubectl to the real one, even if the stand-in comes first in PATH', () => {
  const [own, real] = [createDirectory(), createDirectory()]
  writeEnvtestAssets(own)
  writeFileSync(join(real, 'kubectl'), '#!/bin/sh\necho "real $1"', { mode: 0o755 })
  const env = { PATH: `${own}:${real}:${process.env['PATH']}` }
  expect(spawnSync('kubectl', ['a:b c'], { env, encoding: 'utf8', timeout: 30_000 }).stdout).toBe('real a:b c\n')
})

it.each([
  [['--authorization-mode=Node,RBAC'], /--authorization-mode=Node$/],
  [['--service-cluster-ip-range=10.1.0.0/16'], /ignores .*10\.1\.0\.0/],
  [['--feature-gates=AllAlpha=true,ImageVolume=true'], /ignores .*--feature-gates=AllAlpha=true$/],
  [['--feature-gates=ImageVolume'], /--feature-gates=ImageVolume is invalid/],
  [['--secure-port=x'], /must be a port number/],
  [['--secure-port', '1'], /--client-ca-file is required/],
])('rejects %j in strict mode', (args, message) => {
  expect(() => translateApiserverFlags(args, { strict: true })).toThrow(message)
})
