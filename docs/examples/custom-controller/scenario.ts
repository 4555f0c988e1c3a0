/** Creates and updates Lighthouses, and checks that none ever has two keeper pods. */
import { type Scenario, scenario } from 'kube-orrery'
import { createLighthouseController, isPodActive, type PodNamingStrategy } from './controller.ts'
import { createLighthouse, LIGHTHOUSE_RESOURCE_NAME, type Lighthouse } from './lighthouse.ts'

const NAMES = ['alder', 'birch', 'cedar', 'dune']
/** Each Lighthouse is applied once per colour, which triggers extra syncs. */
const COLOURS = ['white', 'red', 'green']

const createLighthouseScenario = (title: string, naming: PodNamingStrategy): Scenario =>
  scenario(
    title,
    { nodes: 1, controlPlanes: 1, controllers: [createLighthouseController(naming)] },
    ({ apply, run, always, eventually, sometimes, cluster }) => {
      const listKeepers = (name: string) =>
        cluster
          .pods()
          .filter(({ object }) => isPodActive(object) && object.metadata.ownerReferences?.[0]?.name === name)
      const isLit = (name: string) => cluster.get<Lighthouse>(LIGHTHOUSE_RESOURCE_NAME, name)?.status?.phase === 'Lit'

      always('no lighthouse has two keepers', () => NAMES.every((name) => listKeepers(name).length <= 1))
      sometimes('a keeper pod is starting', () => NAMES.some((name) => listKeepers(name).length === 1 && !isLit(name)))
      for (const name of NAMES) {
        for (const colour of COLOURS) {
          apply(createLighthouse(name, colour))
          run('1s')
        }
      }
      eventually('every lighthouse is Lit', () => NAMES.every(isLit), { within: '10m' })
    },
  )

/** Runs the controller with the deliberate bug. */
export const buggyControllerScenario = createLighthouseScenario(
  'lighthouse controller with generated pod names',
  'generated',
)
/** Runs the corrected controller. */
export const fixedControllerScenario = createLighthouseScenario('lighthouse controller with fixed pod names', 'fixed')
