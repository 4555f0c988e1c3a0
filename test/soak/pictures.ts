/** Applies every rule of the picture oracle to the generated scenarios of the part `causes`, followed by random edits. */

import { deriveRandom } from '#actor-model/contract'
import type { Cluster } from '#runtime/cluster/cluster'
import { generateStory } from '../integration/explanations/generated-causes.ts'
import { findWrongPictures } from '../support/picture-oracle/rules.ts'
import type { SoakTotals } from './outcome.ts'

const CONTAINER = '/spec/template/spec/containers/0'
const EDITS = {
  '/metadata/labels': { tier: 'front' },
  '/metadata/annotations/contact': 'ops',
  '/spec/replicas': 3,
  '/spec/minReadySeconds': 2,
  '/spec/strategy': { type: 'Recreate' },
  '/spec/template/spec/nodeSelector': {},
  [`${CONTAINER}/image`]: 'nginx:3',
  [`${CONTAINER}/env`]: [{ name: 'MODE', value: 'fast' }],
  [`${CONTAINER}/resources`]: { limits: { memory: '256Mi' } },
}

/** The faults are still active, so the commands may fail. */
function editWorkload(cluster: Cluster, number: number): void {
  const isChosen = (name: string): boolean => deriveRandom(number, name, 0) % 3 === 0
  const patch = Object.entries(EDITS)
    .filter(([path]) => isChosen(path))
    .map(([path, value]) => ({ op: 'add', path, value }))
  cluster.kubectl.attempt(['patch', 'deployment/web', '--type=json', '-p', JSON.stringify(patch)])
  cluster.run('15s')
  if (!isChosen('rollback')) return
  cluster.kubectl.attempt('rollout undo deployment/web')
  cluster.run('15s')
}

export async function checkPictures(outcome: SoakTotals, first: number, count: number): Promise<void> {
  for (let number = first; number < first + count; number++) {
    const { initial, story, title } = generateStory(number)
    const problems = await findWrongPictures(initial.fork(), (cluster) => {
      story(cluster)
      editWorkload(cluster, number)
    })
    outcome[problems.length === 0 ? 'passed' : 'failed']++
    if (problems.length > 0) console.log([`FAIL: case ${number}: ${title}`, ...problems].join('\n  '))
  }
}
