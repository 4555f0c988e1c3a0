/** What reports say about Helm releases, and what stands in for the add-ons that a chart needs. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { enableHelm } from '#cli/helm/program'
import { exportFilterState, filterText } from '#cli/output/filter'
import { recordScript } from '#cli/testing/runs/script'
import type { ScriptStep } from '#cli/testing/runs/types'
import { createCluster } from '#runtime/cluster/create'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import { drawSequence, drawTimeline, recordTrace } from '#runtime/public-api/diagrams'
import { formatExplanation } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { executeScenario, runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory } from '#test/support/cli'
import { isHelmInstalled, writeChartOf } from '#test/support/helm'
import { skipUnlessInstalled } from '#test/support/prerequisites'

enableHelm()
const directory = createTempDirectory()
const routeChart = createTempDirectory()
const charts = createTempDirectory()
const booted = createCluster({ nodes: 1 })
beforeEach((context) => skipUnlessInstalled(context, 'helm', isHelmInstalled()))

test('explanations and diagrams name the command, and nothing shows a stored release or a credential', () => {
  const cluster = booted.fork()
  const trace = recordTrace(cluster, () => {
    cluster.helm('install web docs/examples/chart --no-hooks --set db.password=hunter22 --wait')
  })
  const why = formatExplanation(cluster.why('deployment/web'))
  const outputs = [why, drawTimeline(trace), drawSequence(trace, { object: 'deployment/web' })]
  for (const output of outputs) expect(output).toContain('helm install web')
  expect(drawSequence(trace)).toContain('release web, revision 1: status deployed')
  const encoded = cluster.get('secrets', 'sh.helm.release.v1.web.v1')?.data?.['release'] ?? ''
  const shown = [...outputs, JSON.stringify(trace.chunk), filterText(`${encoded} ${atob(encoded)}`)].join()
  for (const secret of ['hunter22', encoded.slice(40, 80), atob(encoded).slice(40, 80)])
    expect(shown.includes(secret), secret).toBe(false)
  expect(exportFilterState().secrets).not.toContain(encoded)
})

test('every view marks the command that failed, and no earlier one', () => {
  const install = 'helm install web docs/examples/chart --no-hooks'
  const cluster = booted.fork()
  const timeline = new ClusterTimeline(cluster)
  const trace = recordTrace(cluster, () => {
    for (const line of [install, 'uninstall INVALID', install]) cluster.helm.attempt(line)
  })
  const failed = [`failed: ${install}`]
  expect(timeline.entries.map(({ text }) => text).filter((text) => text.startsWith('failed'))).toEqual(failed)
  const labels = [install, ...failed]
  expect(selectTimeline(trace).marks.map(({ label }) => label)).toEqual(labels)
  const commands = selectSequence(trace).messages.filter(({ kind }) => kind === 'command')
  expect(commands.map(({ label }) => label)).toEqual(labels)
  expect(commands[1]).toMatchObject({ isFailure: true, sublabel: expect.stringContaining('still in use') })
})

test('the list of steps shows each command once, and hides only its credentials', () => {
  const released = scenario('released', { nodes: 1 }, ({ helm }) => {
    helm('install web docs/examples/chart --wait')
    helm.attempt('install web docs/examples/chart --set password=abc')
    helm('uninstall web')
  })
  let listSteps = (): ScriptStep[] => []
  executeScenario(released, { before: (run) => (listSteps = recordScript(run)) })
  expect(listSteps()).toMatchObject([
    { kind: 'command', source: "helm('install web docs/examples/chart --wait')" },
    { kind: 'command', source: "helm install web docs/examples/chart --set 'password=<redacted>'" },
    { kind: 'command', source: "helm('uninstall web')" },
  ])
})

test('a chart that needs an add-on gets one notice, and with the CRD its ExternalSecret becomes Ready', () => {
  mkdirSync(join(directory, 'templates'))
  writeFileSync(join(directory, 'Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0\n')
  const external = (name: string) =>
    `apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: { name: ${name} }\nspec: { data: [{ secretKey: x }] }\n`
  writeFileSync(
    join(directory, 'templates/a.yaml'),
    `{{ if .Capabilities.APIVersions.Has "external-secrets.io/v1" }}\n${external('db')}{{ end }}`,
  )
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const cluster = booted.fork()
  cluster.helm(['install', 'app', directory])
  cluster.helm(['upgrade', 'app', directory])
  // This creates a placeholder for the CRD.
  cluster.apply(external('other'))
  cluster.helm(['upgrade', 'app', directory, '--wait'])
  const notices = stderr.mock.calls.map(([text]) => text)
  stderr.mockRestore()
  expect(notices).toEqual([expect.stringMatching(/out: external-secrets\.io\/v1\. .* apply their CRDs/)])
  expect(cluster.get('secrets', 'db')?.data).toEqual({ x: btoa('placeholder') })
  cluster.kubectl('wait externalsecret/db --for=condition=Ready --timeout=1s')
})

test('a missing API is named only if the values make the release depend on it', () => {
  const chart = writeChartOf(charts, [])
  const monitor = 'apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: { name: web }\n'
  const template = `{{ if and .Values.metrics (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") }}\n${monitor}{{ end }}`
  writeFileSync(join(chart, 'templates/a.yaml'), template)
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const cluster = booted.fork()
  cluster.helm(['install', 'app', chart])
  const countWhileOff = stderr.mock.calls.length
  cluster.helm(['upgrade', 'app', chart, '--set', 'metrics=true'])
  const notices = stderr.mock.calls.map(([text]) => text)
  stderr.mockRestore()
  expect([countWhileOff, notices]).toEqual([0, [expect.stringContaining('out: monitoring.coreos.com/v1')]])
})

test('a wait that times out is explained by its workload, and by what has happened to its dependency', () => {
  const images = [{ image: 'nginx*', dependsOn: [{ url: 'db:5432', atStart: true }] }]
  const install = scenario('install', { nodes: 1, images }, ({ kubectl, cluster }) => {
    kubectl('create deployment db --image=db --port=5432')
    kubectl('expose deployment db')
    kubectl('scale deployment db --replicas=0')
    cluster.helm('install web docs/examples/chart --no-hooks --wait --timeout 40s')
  })
  const report = formatDiagnostics(runScenario(install))
  expect(report).toMatch(/Why is Deployment default\/web not ready.*kubectl scale.*its call to db:5432 failed/s)
})

test('failed traffic leads back to the upgrade that has deleted its Service', () => {
  const upgrade = scenario('upgrade', {}, ({ cluster, traffic, always, run }) => {
    cluster.helm('install shop docs/examples/shop-chart --wait')
    run('5s')
    const requests = traffic('http://shop', { perSecond: 2 })
    always('no request fails', () => requests.failed === 0)
    cluster.helm('upgrade shop docs/examples/shop-chart --set serviceName=store')
  })
  const report = formatDiagnostics(runScenario(upgrade, { cluster: booted.fork() }))
  expect(report).toMatch(/helm upgrade shop.*deleted Service default\/shop/s)
})

test('a failure names its workload and image, although a Secret has the name and the value is below "webhook"', () => {
  const cluster = booted.fork()
  cluster.kubectl('create secret generic database --from-literal=username=gallery')
  const values = 'image=registry.invalid/hook:2,webhook.image=registry.invalid/hook:2'
  expect(() =>
    cluster.helm(`install gallery docs/examples/chart --no-hooks --wait --timeout 20s --set ${values}`),
  ).toThrow(/Deployment\/default\/gallery did not become ready.*image "registry.invalid\/hook:2"/s)
})

test('the ingress add-on supplies the CRDs of the kinds that it reads', () => {
  mkdirSync(join(routeChart, 'templates'))
  writeFileSync(join(routeChart, 'Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0\n')
  writeFileSync(
    join(routeChart, 'templates/a.yaml'),
    'apiVersion: gateway.networking.k8s.io/{{ .Values.version }}\nkind: {{ .Values.kind }}\nmetadata: { name: web }\n',
  )
  const deploy = (kind: string, version = 'v1') => [
    'upgrade',
    '--install',
    'app',
    routeChart,
    `--set=kind=${kind},version=${version}`,
  ]
  expect(() => booted.fork().helm(deploy('HTTPRoute'))).toThrow(/no matches for kind.*ingress: true/s)
  const cluster = createCluster({ nodes: 1, ingress: true })
  expect(() => cluster.helm(deploy('HttpRoute'))).toThrow('no matches for kind')
  cluster.helm(deploy('HTTPRoute', 'v1beta1'))
  cluster.helm(deploy('HTTPRoute'))
  expect(cluster.get('httproutes.gateway.networking.k8s.io', 'web')).toBeDefined()
})
