/** The real Helm: as a client of a served cluster, and as the renderer of an input. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeEach, expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { loadManifests } from '#cli/public-api/node'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { isHelmInstalled } from '#test/support/helm'
import { KubectlSession } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const CHART = 'docs/examples/chart'
const directory = createTempDirectory()
beforeEach((context) => skipUnlessInstalled(context, 'helm', isHelmInstalled()))

test('installs, tests, upgrades and rolls back a release', async ({ onTestFinished }) => {
  const session = await KubectlSession.start('30x', { nodes: 1 })
  onTestFinished(() => session.end())
  const env = { PATH: process.env['PATH'], HOME: session.folder, KUBECONFIG: join(session.folder, 'kubeconfig') }
  const helm = async (command: string) => (await promisify(execFile)('helm', command.split(' '), { env })).stdout
  const getWeb = () => session.cluster.deployment('web').object

  await helm(`install web ${CHART} --wait`)
  expect(session.cluster.job('web-migrate').complete).toBe(true)
  expect(getWeb()?.status?.readyReplicas).toBe(2)
  expect(await helm('test web')).toMatch(/Phase:\s+Succeeded/)

  await helm(`upgrade web ${CHART} --wait --set replicas=0,image=nginx:1.28`)
  await expect(helm('test web')).rejects.toThrow('web-test')

  await helm('rollback web 1 --wait')
  expect(getWeb()?.spec.template.spec?.containers[0]?.image).toBe('nginx:1.27')
  expect(getWeb()?.status?.readyReplicas).toBe(2)
})

test('renders a chart with values, a release name and a namespace', async () => {
  const values = join(directory, 'values.yaml')
  writeFileSync(values, 'replicas: 5\nimage: caddy')
  const objects = await loadManifests(CHART, { values: [values], set: ['replicas=3'], release: 'a', namespace: 'shop' })
  expect(objects.map(({ kind }) => kind)).toEqual(['Namespace', 'Service', 'Deployment', 'Job'])
  expect(objects[2]).toMatchObject({
    metadata: { name: 'a', namespace: 'shop' },
    spec: { replicas: 3, template: { spec: { containers: [{ image: 'caddy' }] } } },
  })
})

test('errors name the template of the object', async () => {
  const rejected = await runCliCommand(runCommand(), CHART, '--set', 'replicas=-1')
  expect(rejected.code).toBe(2)
  expect(rejected.err).toMatch(
    /templates\/web.yaml: spec.replicas: .*\(Deployment\/default\/chart, rendered by helm from the object at line 12\)/,
  )
  const failed = await runCliCommand(runCommand(), CHART, '--set', 'migration=exit 1', '--json')
  expect(failed.code).toBe(1)
  expect(JSON.parse(failed.out).failures[0].message).toContain(
    'hooks.yaml:2:1: the pre-install hook failed: BackoffLimitExceeded',
  )
})
