import { describe, expect, test } from 'vitest'
import type { ControllerDescriptor } from '#client/controller/definition'
import { builtInControllers } from '#machines/control-plane/kube-controller-manager/controllers/index'
import {
  buildControllerManagerInput,
  describeControllerManagerActors,
} from '#machines/control-plane/kube-controller-manager/process'
import type { ReflectorInput } from '#protocol/cache'

const descriptors: readonly ControllerDescriptor[] = [
  { name: 'widget', caches: [{ resource: 'pods', indexes: ['owner'], only: 'deletions' }, { resource: 'widgets' }] },
  {
    name: 'gadget',
    component: 'widget-controller',
    serviceAccount: 'maker',
    caches: [{ resource: 'pods', indexes: ['node', 'owner'] }],
  },
]
const actors = describeControllerManagerActors('cp-1', 'kube-apiserver/cp-1', descriptors)
const findActor = (address: string) => actors.find((part) => part.address === address)

describe('the actors of a controller manager', () => {
  test('have unique addresses, with controllers before reflectors', () => {
    const addresses = actors.map(({ address }) => address)
    expect(new Set(addresses).size).toBe(addresses.length)
    expect(addresses).toEqual([
      'event-recorder/cp-1/widget-controller',
      'api-client/cp-1/widget-controller',
      'widget-controller/cp-1',
      'api-client/cp-1/gadget-controller',
      'gadget-controller/cp-1',
      'reflector/cp-1/kube-controller-manager/pods',
      'reflector/cp-1/kube-controller-manager/widgets',
    ])
  })

  test('share one reflector per resource, with all requested indexes', () => {
    expect(findActor('reflector/cp-1/kube-controller-manager/pods')?.input as ReflectorInput).toMatchObject({
      indexes: ['node', 'owner'],
      subscribers: [{ to: 'widget-controller/cp-1', only: 'deletions' }, { to: 'gadget-controller/cp-1' }],
    })
  })

  test('use their own ServiceAccount and a rate-limited client', () => {
    expect(findActor('gadget-controller/cp-1')?.input).toMatchObject({
      apiserver: 'api-client/cp-1/gadget-controller',
      user: { name: 'system:serviceaccount:kube-system:maker' },
      recorder: 'event-recorder/cp-1/widget-controller',
      reflectors: 'reflector/cp-1/kube-controller-manager',
    })
    expect(findActor('api-client/cp-1/gadget-controller')?.input).toMatchObject({ perSecond: 20, burst: 30 })
    const unlimited = describeControllerManagerActors('cp-1', 'kube-apiserver/cp-1', descriptors, { rate: 'unlimited' })
    expect(unlimited.find(({ address }) => address === 'gadget-controller/cp-1')?.input).toMatchObject({
      apiserver: 'kube-apiserver/cp-1',
    })
  })

  test.each([
    ['namespace', { perSecond: 200, burst: 1_500 }],
    ['garbage-collector', { perSecond: 20, burst: 15 }],
    ['job', { perSecond: 10, burst: 15 }],
  ])('give the %s controller its multiple of the configured rate', (name, expected) => {
    const builtIn = builtInControllers.map(({ descriptor }) => descriptor)
    const rate = { perSecond: 10, burst: 15 }
    const all = describeControllerManagerActors('cp-1', 'kube-apiserver/cp-1', builtIn, { rate })
    expect(all.find(({ address }) => address === `api-client/cp-1/${name}-controller`)?.input).toMatchObject(expected)
  })

  test('run only while leading, except for the event recorder of the process', () => {
    const process = buildControllerManagerInput('cp-1', 'kube-apiserver/cp-1', descriptors)
    expect(process).toMatchObject({
      lease: 'kube-controller-manager',
      recorder: 'event-recorder/cp-1/kube-controller-manager',
    })
    expect(process.always.map(({ address }) => address)).toEqual(['event-recorder/cp-1/kube-controller-manager'])
    expect(process.leading).toEqual([...actors, expect.objectContaining({ machine: 'controller-accounts' })])
  })
})

test('every registered controller has a machine', () => {
  for (const { descriptor, machines } of builtInControllers)
    expect(machines.map(({ id }) => id)).toContain(`${descriptor.name}-controller`)
})
