import { describe, expect, test } from 'vitest'
import { kubectlChangeMachine } from '#machines/kubectl/change'
import type { KubectlCommand } from '#protocol/kubectl'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  apiFailure,
  apiListResponse,
  apiSuccess,
  CALL_LOST_EVENT,
  createDeployment,
  createKubectlInput,
  getKubectlResult,
  getSentRequest,
} from './fixtures.ts'

const web = { resource: 'deployments.apps', namespace: 'default', name: 'web' }
const startCommand = (command: KubectlCommand) =>
  startMachine(kubectlChangeMachine, createKubectlInput(command), 'kubectl/workstation/1')
const replicaSet = (name: string, revision: number, image: string) => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: {
    name,
    namespace: 'default',
    annotations: { 'deployment.kubernetes.io/revision': String(revision), note: name },
    ownerReferences: [{ kind: 'Deployment', name: 'web', uid: 'd1', controller: true, apiVersion: 'apps/v1' }],
  },
  spec: {
    template: {
      metadata: { labels: { app: 'web', 'pod-template-hash': name } },
      spec: { containers: [{ name: 'web', image }] },
    },
  },
})

describe('kubectl', () => {
  test('scales through the scale subresource', () => {
    const patching = startCommand({ command: 'scale', ...web, replicas: 5 }).on(apiSuccess(createDeployment()))
    expect(getSentRequest(patching.effects)).toMatchObject({
      verb: 'patch',
      subresource: 'scale',
      patchType: 'merge',
      body: { spec: { replicas: 5 } },
    })
    expect(getKubectlResult(patching.on(apiSuccess({})).effects)).toEqual({
      code: 0,
      lines: ['deployment.apps/web scaled'],
    })
  })

  test('sets an image by the name of the container', () => {
    const patching = startCommand({ command: 'set image', ...web, images: { web: 'nginx:1.27' } }).on(
      apiSuccess(createDeployment()),
    )
    expect(getSentRequest(patching.effects)?.body).toEqual({
      spec: { template: { spec: { containers: [{ name: 'web', image: 'nginx:1.27' }] } } },
    })
    expect(getKubectlResult(patching.on(apiSuccess({})).effects)?.lines).toEqual(['deployment.apps/web image updated'])
  })

  test('overwrites and removes annotations', () => {
    const annotations = { note: 'new', old: null }
    const patching = startCommand({ command: 'annotate', ...web, annotations }).on(apiSuccess(createDeployment()))
    expect(getSentRequest(patching.effects)).toMatchObject({ patchType: 'merge', body: { metadata: { annotations } } })
    expect(getKubectlResult(patching.on(apiSuccess({})).effects)).toEqual({
      code: 0,
      lines: ['deployment.apps/web annotated'],
    })
  })

  test('reports an unknown container and prints nothing for an unchanged image', () => {
    const wrong = startCommand({ command: 'set image', ...web, images: { nginx: 'x' } }).on(
      apiSuccess(createDeployment()),
    )
    expect(getKubectlResult(wrong.effects)).toEqual({
      code: 1,
      lines: ['error: unable to find container named "nginx"'],
    })
    const same = startCommand({ command: 'set image', ...web, images: { '*': 'nginx:1.26' } }).on(
      apiSuccess(createDeployment()),
    )
    expect(getKubectlResult(same.effects)).toEqual({ code: 0, lines: [] })
  })

  test('rolls back to the previous revision without the pod-template-hash label', () => {
    const reading = startCommand({ command: 'rollout undo', ...web }).on(apiSuccess(createDeployment({}, {})))
    expect(reading.state).toBe('readingHistory')
    const patching = reading.on(apiListResponse(replicaSet('old', 1, 'nginx:1.25'), replicaSet('new', 2, 'nginx:1.26')))
    expect(getSentRequest(patching.effects)).toMatchObject({ patchType: 'json' })
    const [template, annotations] = getSentRequest(patching.effects)?.body as { value: unknown }[]
    expect(template?.value).toMatchObject({
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ image: 'nginx:1.25' }] },
    })
    expect(annotations?.value).toEqual({ note: 'old' })
    expect(getKubectlResult(patching.on(apiSuccess({})).effects)?.lines).toEqual(['deployment.apps/web rolled back'])
  })

  test('rejects a rollback without history, to an unknown revision or while paused, and skips a no-op', () => {
    const undo = (toRevision?: number, spec = {}) =>
      startCommand({ command: 'rollout undo', ...web, ...(toRevision === undefined ? {} : { toRevision }) }).on(
        apiSuccess(createDeployment({}, spec)),
      )
    expect(getKubectlResult(undo().on(apiListResponse(replicaSet('new', 2, 'x'))).effects)?.lines).toEqual([
      'error: no rollout history found for deployment "web"',
    ])
    expect(getKubectlResult(undo(7).on(apiListResponse(replicaSet('new', 2, 'x'))).effects)?.lines).toEqual([
      'error: unable to find specified revision 7 in history',
    ])
    expect(getKubectlResult(undo(undefined, { paused: true }).on(apiListResponse()).effects)?.code).toBe(1)
    expect(getKubectlResult(undo(2).on(apiListResponse(replicaSet('new', 2, 'nginx:1.26'))).effects)?.lines).toEqual([
      'deployment.apps/web skipped rollback (current template already matches revision 2)',
    ])
  })

  test('restarts, pauses and resumes a rollout', () => {
    const restart = startCommand({ command: 'rollout restart', ...web }).on(apiSuccess(createDeployment()))
    expect(getSentRequest(restart.effects)?.body).toEqual({
      spec: {
        template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': '1970-01-02T00:00:00Z' } } },
      },
    })
    const pause = startCommand({ command: 'rollout pause', ...web })
    expect(getSentRequest(pause.on(apiSuccess(createDeployment())).effects)?.body).toEqual({ spec: { paused: true } })
    expect(getKubectlResult(pause.on(apiSuccess(createDeployment({}, { paused: true }))).effects)?.lines).toEqual([
      'error: deployment.apps "web" already paused',
    ])
    const resume = startCommand({ command: 'rollout resume', ...web })
    expect(getSentRequest(resume.on(apiSuccess(createDeployment({}, { paused: true }))).effects)?.body).toEqual({
      spec: { paused: null },
    })
    expect(getKubectlResult(resume.on(apiSuccess(createDeployment())).effects)?.code).toBe(1)
  })

  test('cordons and uncordons a node idempotently', () => {
    const node = (unschedulable?: boolean) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'node-1' },
      spec: { unschedulable },
    })
    const cordon = startCommand({ command: 'cordon', node: 'node-1' })
    expect(getKubectlResult(cordon.on(apiSuccess(node())).on(apiSuccess({})).effects)?.lines).toEqual([
      'node/node-1 cordoned',
    ])
    expect(getKubectlResult(cordon.on(apiSuccess(node(true))).effects)?.lines).toEqual(['node/node-1 already cordoned'])
    expect(
      getSentRequest(startCommand({ command: 'uncordon', node: 'node-1' }).on(apiSuccess(node(true))).effects)?.body,
    ).toEqual({
      spec: { unschedulable: null },
    })
  })

  test('prints API errors and fails when the server is unreachable', () => {
    const getting = startCommand({ command: 'scale', ...web, replicas: 5 })
    const missing = apiFailure(404, 'NotFound', 'deployments.apps "web" not found')
    expect(getKubectlResult(getting.on(missing).effects)?.lines).toEqual([
      'Error from server (NotFound): deployments.apps "web" not found',
    ])
    const patching = getting.on(apiSuccess(createDeployment()))
    const reading = startCommand({ command: 'rollout undo', ...web }).on(apiSuccess(createDeployment()))
    for (const actor of [getting, patching, reading]) {
      expect(getKubectlResult(actor.on(CALL_LOST_EVENT).effects)?.code).toBe(1)
      expect(getKubectlResult(actor.after('request timeout').effects)?.code).toBe(1)
      expect(getKubectlResult(actor.on(apiFailure(500, '', 'etcdserver: no leader')).effects)?.lines).toEqual([
        'Error from server: etcdserver: no leader',
      ])
    }
  })
})

expectFullCoverage(kubectlChangeMachine)
