import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { checkPodSecurity, containerWithSecurityContext } from './fixtures.ts'

const SPEC = {
  hostPID: true,
  volumes: [{ name: 'v', hostPath: {} }],
  containers: [containerWithSecurityContext('c', { capabilities: { add: ['SYS_TIME'] }, runAsUser: 0 })],
}
const getReasons = (level: string, version: string) => checkPodSecurity(level, SPEC, version).replace(/ \([^)]*\)/g, '')

test('each level adds checks and overrides the weaker ones', () => {
  expect(getReasons('privileged', 'latest')).toBe('')
  expect(getReasons('baseline', 'latest')).toBe('non-default capabilities, host namespaces, hostPath volumes')
  expect(getReasons('restricted', 'latest')).toBe(
    'host namespaces, allowPrivilegeEscalation != false, unrestricted capabilities, restricted volume types, runAsNonRoot != true, runAsUser=0, seccompProfile',
  )
})

test('older versions have fewer checks', () => {
  const baselineReasons = 'non-default capabilities, host namespaces'
  expect(getReasons('restricted', 'v1.7')).toBe(`${baselineReasons}, restricted volume types, runAsNonRoot != true`)
  expect(getReasons('restricted', 'v1.21')).toBe(
    `${baselineReasons}, allowPrivilegeEscalation != false, restricted volume types, runAsNonRoot != true, seccompProfile`,
  )
})

test.each([
  ['1.34', 'latest', 'baseline', ['procMount']],
  ['1.34', 'v1.35', 'baseline', ['procMount']],
  ['1.35', 'v1.34', 'baseline', ['procMount']],
  ['1.35', 'latest', 'baseline', []],
  ['1.35', 'v1.34', 'restricted', ['procMount', 'runAsNonRoot != true', 'runAsUser=0']],
  ['1.35', 'latest', 'restricted', ['procMount']],
] as const)('on %s, the %s %s standard finds %j in a user namespace', (kubernetesVersion, version, level, reasons) => {
  const securityContext = { procMount: 'Unmasked', runAsUser: 0 }
  const spec = { hostUsers: false, containers: [{ name: 'c', securityContext }] }
  const violations = checkPodSecurity(level, spec, version, {}, resolveFeatures({ kubernetesVersion }))
  expect(violations.match(/procMount(?= \()|runAsNonRoot != true|runAsUser=0(?= \()/g) ?? []).toEqual(reasons)
})
