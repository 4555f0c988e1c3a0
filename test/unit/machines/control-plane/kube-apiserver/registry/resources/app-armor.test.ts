import { expect, test } from 'vitest'
import {
  applyAppArmorVersionSkew,
  getAppArmorWarnings,
} from '#machines/control-plane/kube-apiserver/registry/resources/app-armor'
import type { Pod } from '#protocol/objects'
import { makeApiObject, makeWriteAttempt } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'
import { FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const key = (name: string) => `container.apparmor.security.beta.kubernetes.io/${name}`
const profile = (type: string, fields = {}) => ({ appArmorProfile: { type, ...fields } })
const pod = (spec: object, annotations?: object) =>
  makeApiObject('Pod', { spec }, annotations === undefined ? {} : { annotations }) as Pod

test('leaves a pod without AppArmor settings unchanged', () => {
  const plain = pod({ containers: [{ name: 'a', securityContext: {} }] }, { a: 'b' })
  expect(applyAppArmorVersionSkew(plain, FEATURES_1_32)).toBe(plain)
  const empty = pod({ containers: null })
  expect(applyAppArmorVersionSkew(empty, FEATURES_1_32)).toBe(empty)
})

test('copies container-level and pod-level profiles to annotations', () => {
  const containers = [{ name: 'a', securityContext: profile('Unconfined') }, { name: 'b' }]
  const securityContext = profile('Localhost', { localhostProfile: 'p' })
  const { metadata, spec } = applyAppArmorVersionSkew(
    pod({ securityContext, containers, initContainers: [{ name: 'i' }] }),
    FEATURES_1_32,
  )
  expect(metadata.annotations).toEqual({
    [key('i')]: 'localhost/p',
    [key('a')]: 'unconfined',
    [key('b')]: 'localhost/p',
  })
  expect(spec.containers).toEqual(containers)
})

test('copies annotations to container fields unless the pod-level profile is the same', () => {
  const containers = [{ name: 'a' }, { name: 'b' }]
  const annotations = { [key('a')]: 'runtime/default', [key('b')]: 'unconfined' }
  const { metadata, spec } = applyAppArmorVersionSkew(
    pod({ securityContext: profile('Unconfined'), containers }, annotations),
    FEATURES_1_32,
  )
  expect(metadata.annotations).toEqual(annotations)
  expect(spec.containers).toEqual([{ name: 'a', securityContext: profile('RuntimeDefault') }, { name: 'b' }])
})

test('warns when a profile is set only by the deprecated annotation', () => {
  const containers = [{ name: 'a' }, { name: 'b' }, { name: 'c', securityContext: profile('Unconfined') }]
  const annotations = { [key('a')]: 'runtime/default', [key('b')]: 'unconfined', [key('c')]: 'unconfined' }
  const warnings = (spec: object, resource = 'pods') =>
    getAppArmorWarnings(
      makeWriteAttempt({ verb: 'create', resource, body: pod({ containers, ...spec }, annotations) }).request,
    )
  const warning = 'deprecated since v1.30; use the "appArmorProfile" field instead'
  expect(warnings({ securityContext: profile('Unconfined') })).toEqual([
    `metadata.annotations[${key('a')}]: ${warning}`,
  ])
  expect(warnings({ os: { name: 'windows' } })).toEqual([])
  expect(warnings({}, 'podtemplates')).toEqual([])
})
