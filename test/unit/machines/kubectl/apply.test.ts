import { describe, expect, test } from 'vitest'
import { kubectlApplyMachine } from '#machines/kubectl/apply'
import { LAST_APPLIED_ANNOTATION, withLastAppliedAnnotation } from '#machines/kubectl/apply-patch'
import type { ManifestObject } from '#protocol/kubectl'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  apiFailure,
  apiSuccess,
  CALL_LOST_EVENT,
  createKubectlInput,
  getKubectlResult,
  getSentRequest,
} from './fixtures.ts'

const configMap = (name: string, data: Record<string, string>): ManifestObject => ({
  resource: 'configmaps',
  object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' }, data } as never,
})
const startApply = (...objects: ManifestObject[]) =>
  startMachine(kubectlApplyMachine, createKubectlInput({ command: 'apply', objects }), 'kubectl/workstation/1')
const notFound = apiFailure(404, 'NotFound', 'configmaps "a" not found')

describe('kubectl apply', () => {
  test('creates a missing object with the last-applied annotation', () => {
    const getting = startApply(configMap('a', { x: '1' }))
    expect(getSentRequest(getting.effects)).toMatchObject({ verb: 'get', resource: 'configmaps', name: 'a' })
    const creating = getting.on(notFound)
    expect(creating.state).toBe('creating')
    const body = getSentRequest(creating.effects)?.body as { metadata: { annotations: Record<string, string> } }
    expect(JSON.parse(body.metadata.annotations[LAST_APPLIED_ANNOTATION] ?? '')).toMatchObject({ data: { x: '1' } })
    const done = creating.on(apiSuccess(undefined, 201))
    expect(getKubectlResult(done.effects)).toEqual({ code: 0, lines: ['configmap/a created'] })
  })

  test('creates an object without its null fields, which only the annotation keeps', () => {
    const creating = startApply(configMap('a', { x: '1', y: null as never })).on(notFound)
    const body = getSentRequest(creating.effects)?.body as ManifestObject['object'] & { data: unknown }
    expect(body.data).toEqual({ x: '1' })
    expect(body.metadata.annotations?.[LAST_APPLIED_ANNOTATION]).toContain('"y":null')
  })

  test('applies on the server without reading the object', () => {
    const manifest = configMap('a', { x: '1' })
    const patching = startApply({ ...manifest, serverSide: true })
    expect(getSentRequest(patching.effects)).toMatchObject({ patchType: 'apply', body: manifest.object })
    expect(getKubectlResult(patching.on(apiSuccess()).effects)?.lines).toEqual(['configmap/a serverside-applied'])
  })

  test('warns only if the live object was never applied', () => {
    const manifest = configMap('a', { x: '1' })
    const input = createKubectlInput({
      command: 'apply',
      objects: [manifest],
      flags: { forceConflicts: false, dryRun: 'none' },
    })
    const applyTo = (live: ManifestObject['object']) =>
      startMachine(kubectlApplyMachine, input, 'kubectl/workstation/1').on(apiSuccess(live)).context.output.stderr
    expect(applyTo(manifest.object)).toContain(
      `Warning: resource configmaps/a is missing the ${LAST_APPLIED_ANNOTATION}`,
    )
    expect(applyTo(withLastAppliedAnnotation(configMap('a', {})))).toBe('')
  })

  test('does not patch an unchanged object', () => {
    const manifest = configMap('a', { x: '1' })
    const done = startApply(manifest).on(apiSuccess(withLastAppliedAnnotation(manifest)))
    expect(getKubectlResult(done.effects)).toEqual({ code: 0, lines: ['configmap/a unchanged'] })
  })

  test('patches changed fields and removes fields that are no longer applied', () => {
    const patching = startApply(configMap('a', { y: '2' })).on(
      apiSuccess(withLastAppliedAnnotation(configMap('a', { x: '1' }))),
    )
    expect(patching.state).toBe('patching')
    expect(getSentRequest(patching.effects)).toMatchObject({
      verb: 'patch',
      patchType: 'strategic',
      body: { data: { x: null, y: '2' } },
    })
    expect(getKubectlResult(patching.on(apiSuccess()).effects)?.lines).toEqual(['configmap/a configured'])
  })

  test('continues after a rejected object and exits with code 1', () => {
    const forbidden = apiFailure(403, 'Forbidden', 'configmaps "a" is forbidden')
    const second = startApply(configMap('a', {}), configMap('b', {})).on(notFound).on(forbidden)
    expect(second.state).toBe('gettingObject')
    const done = second.on(notFound).on(apiSuccess(undefined, 201))
    expect(getKubectlResult(done.effects)).toEqual({
      code: 1,
      lines: ['configmap/b created', 'Error from server (Forbidden): configmaps "a" is forbidden'],
    })
    expect(getKubectlResult(startApply(configMap('a', {})).on(forbidden).effects)?.code).toBe(1)
    expect(
      getKubectlResult(
        startApply(configMap('a', { x: '1' }))
          .on(apiSuccess(configMap('a', {}).object))
          .on(forbidden).effects,
      )?.code,
    ).toBe(1)
  })

  test('fails on a lost connection or timeout in any state', () => {
    const getting = startApply(configMap('a', { x: '1' }))
    for (const actor of [getting, getting.on(notFound), getting.on(apiSuccess(configMap('a', {}).object))]) {
      expect(getKubectlResult(actor.on(CALL_LOST_EVENT).effects)).toEqual({
        code: 1,
        lines: ['Unable to connect to the server: EOF'],
      })
      expect(getKubectlResult(actor.after('request timeout').effects)?.code).toBe(1)
    }
  })

  test('sends no write in a client-side dry run', () => {
    const objects = [configMap('a', { x: '1' }), configMap('b', { x: '1' })]
    const input = createKubectlInput({ command: 'apply', objects, flags: { forceConflicts: false, dryRun: 'client' } })
    const second = startMachine(kubectlApplyMachine, input, 'kubectl/workstation/1').on(notFound)
    expect(second.effectsOfType('call').map(({ event }) => event)).toMatchObject([{ verb: 'get', name: 'b' }])
    const done = second.on(apiSuccess(configMap('b', {}).object))
    expect(done.effectsOfType('call')).toEqual([])
    expect(getKubectlResult(done.effects)?.lines).toEqual([
      'configmap/a created (dry run)',
      'configmap/b configured (dry run)',
    ])
  })

  test('succeeds with no objects', () => {
    expect(getKubectlResult(startApply().effects)).toEqual({ code: 0, lines: [] })
  })
})

expectFullCoverage(kubectlApplyMachine)
