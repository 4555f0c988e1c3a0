/**
 * Checks the steps of "Add a controller" in docs/internals/changes.md, so that a forgotten one fails within seconds and
 * names its file. They run before `npm run update`, so they must not depend on what it generates being current.
 */
import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { findResourceByName } from '#api/schema/schema'
import { listBootstrapManifests } from '#api/versions/bootstrap'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { KUBERNETES_VERSIONS } from '#api/versions/releases'
import { renderMachineExports } from '#cli/dev/generate/machine-exports'
import { builtInMachines } from '#machines/catalogue'
import { getAccountName } from '#machines/control-plane/kube-controller-manager/service-accounts'
import { createGenericMachine, GENERIC_MACHINES, listInstances } from '#runtime/cluster/statecharts/generic-machines'
import { findBuiltInMachine } from '#runtime/cluster/statecharts/machine-name'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'
import * as entryPoint from '#runtime/public-api/machines'
import { createMachineModel } from '#runtime/public-api/testing'
import { CONTROLLERS_UNDER_TEST, CONVERGENCE_FIXTURES } from '#test/integration/convergence/fixtures'
import { listFiles, readText } from '#test/support/repository-files'

const CONTROLLERS = 'machines/control-plane/kube-controller-manager/controllers'

const listFolders = (parent: string): string[] => {
  const folders = listFiles(parent).flatMap((path) => /^([^/]+)\//.exec(path.slice(parent.length + 1))?.[1] ?? [])
  return [...new Set(folders)]
}

test('every folder of a controller is in the list of controllers', () => {
  const list = readText(`${CONTROLLERS}/index.ts`)
  const unlisted = listFolders(CONTROLLERS).filter((folder) => !list.includes(`from './${folder}/`))
  expect(unlisted, `Add the controller to builtInControllers in ${CONTROLLERS}/index.ts`).toEqual([])
})

test('every controller has a main flow', () => {
  const controllers = builtInMachines.map(({ id }) => id).filter((id) => id.endsWith('-controller'))
  expect(controllers.length).toBeGreaterThan(50)
  const lacksFlow = (name: string) => findBuiltInMachine(name).machine.root.meta?.slide?.states === undefined
  const advice = `In its folder in ${CONTROLLERS}, pass "flow" to createReconcilerMachine, or give its statechart a meta.slide`
  expect(controllers.filter(lacksFlow), advice).toEqual([])
})

test.for(KUBERNETES_VERSIONS)('the controllers of %s need only what that release has', (kubernetesVersion) => {
  const options = resolveClusterOptions({ kubernetesVersion, csi: false, localVolumes: false })
  const profile = getApiProfile(resolveFeatures({ kubernetesVersion }))
  const initialObjects = JSON.stringify(listBootstrapManifests(kubernetesVersion))
  for (const { descriptor } of listClusterControllers(options)) {
    const place = `the definition of ${descriptor.name} in ${CONTROLLERS}`
    const unserved = descriptor.caches.filter(({ resource }) => findResourceByName(profile, resource) === undefined)
    expect(unserved, `The release does not serve a cached resource. Add "isEnabled" to ${place}`).toEqual([])
    const account = getAccountName(descriptor)
    const hasRole = account === undefined || initialObjects.includes(`"kind":"ServiceAccount","name":"${account}"`)
    expect(hasRole, `The release binds no role to ${account}. Add "serviceAccount" or "isEnabled" to ${place}`).toBe(
      true,
    )
  }
})

test.for(GENERIC_MACHINES)('the catalogue takes no other statechart for the generic $id', (generic) => {
  const listStates = (machine: AnyStateMachine) => Object.keys(machine.states).join()
  const genericStates = listStates(createGenericMachine(generic))
  const others = listInstances(generic).filter(({ machine }) => listStates(machine) !== genericStates)
  const ids = others.map(({ machine }) => machine.id)
  expect(ids, "Add the machine's file to CONTROLLER_SOURCES in machines/catalogue.ts").toEqual([])
})

test('every machine is exported under the name that kube-orrery/machines needs', async () => {
  await expect(renderMachineExports()).resolves.toContain('deploymentMachine')
})

test('the comment of each exported machine has its own description, and the file of its own code', async () => {
  const comments = [...(await renderMachineExports()).matchAll(/^\/\*\*\n(.*?)Component:.*?Source: `(.*?)`/gms)]
  expect(new Set(comments.map(([, description]) => description)).size).toBe(builtInMachines.length)
  expect(comments.filter(([, , source]) => source?.match(/client\/controller\/(controller|reconciler)\.ts/))).toEqual(
    [],
  )
})

test('every controller has a convergence fixture', () => {
  const names = CONTROLLERS_UNDER_TEST.map(({ descriptor }) => descriptor.name)
  const advice = 'Add a fixture to CONVERGENCE_FIXTURES in test/integration/convergence/fixtures.ts'
  expect(
    names.filter((name) => !(name in CONVERGENCE_FIXTURES)),
    advice,
  ).toEqual([])
})

// The models of all machines take over a minute. A machine is new until `npm run update` has exported it.
test('a sample run starts every new machine', () => {
  const exported: unknown[] = Object.values(entryPoint)
  const newMachines = builtInMachines.filter((machine) => !exported.includes(machine))
  for (const machine of newMachines) expect(createMachineModel(machine).coverage.states.reached).toBeGreaterThan(0)
})
