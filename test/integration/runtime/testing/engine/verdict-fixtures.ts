/** Manifests and runners for the tests that aim at the rules of the engine. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { runCommand } from '#cli/commands/run'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import type { Verdict } from '#runtime/testing/engine/verdict'
import {
  executeScenario,
  type RunScenarioOptions,
  type ScenarioBody,
  scenario,
} from '#runtime/testing/scenario/scenario'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { runBody, webDeployment } from './fixtures.ts'

export const MINUTE = 60_000
export const pod = (behaviour: string, container: object = {}, spec: object = {}) =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db', labels: { app: 'db' }, annotations: { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [{ name: 'db', image: 'app', ...container }], ...spec },
  })
export const service = (app: string, type = 'ClusterIP') =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${app}}, spec: {type: ${type}, selector: {app: ${app}}, ports: [{port: 80}]}}`
export const cronJob = (
  schedule: string,
  command = 'true',
) => `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report},
  spec: {schedule: '${schedule}', jobTemplate: {spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never,
    containers: [{name: a, image: busybox, command: [sh, -c, '${command}']}]}}}}}}`
export const joinDocuments = (...documents: string[]): string => documents.join('\n---\n')
export const HTTP_PROBE = { httpGet: { port: 80 } }
export const TASK = { apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 'a' } }
export const TURNING_UNREADY = pod('failsAfter: 2h', { readinessProbe: HTTP_PROBE })
export const TOO_LARGE = pod('', { resources: { requests: { cpu: '100' } } })

export const isWebUp = (c: Cluster) => c.deployment('web').available

/** Returns the status, followed by the property of each warning. */
export function summarize({ status, warnings, failures }: Pick<Verdict, 'status' | 'warnings' | 'failures'>): string {
  // A crash of the simulator must not pass for the failure that a test expects.
  expect(failures.filter(({ message }) => message.includes(' crashed on '))).toEqual([])
  return [status, ...warnings.map(({ property }) => property)].join(', ')
}

/** Runs `body` while `web` must stay available. With cluster options, it boots a cluster instead of forking one. */
export function runBesideWeb(body: ScenarioBody, cluster?: ClusterOptions, options?: RunScenarioOptions): string {
  const script: ScenarioBody = (context) => {
    if (cluster !== undefined) context.apply(webDeployment('resources: {requests: {cpu: 100m}}'))
    context.runUntil(isWebUp)
    context.always('web is up', isWebUp)
    body(context)
  }
  return summarize(cluster ? executeScenario(scenario('test', cluster, script), options) : runBody(script, options))
}
export const applying =
  (...documents: string[]): ScenarioBody =>
  ({ apply }) =>
    void apply(joinDocuments(...documents))

export async function runManifest(manifest: string): Promise<string> {
  const file = join(createTempDirectory(), 'app.yaml')
  writeFileSync(file, manifest)
  return summarize(JSON.parse((await runCliCommand(runCommand(), file, '--nodes=1', '--json')).out))
}

export const checkDeploy = (manifest: string) =>
  summarize(checkManifests(manifest, { experiments: ['deploy'], cluster: { nodes: 1 } }))
