import { scenario } from 'kube-orrery'
import { loadManifests, loadProgram } from 'kube-orrery/node'
import { isRepaired } from '../setup.ts'

const folder = new URL('../../programs/leader/', import.meta.url)
const manifests = await loadManifests(new URL('app.yaml', folder))
const program = await loadProgram(new URL(isRepaired ? 'repaired.mjs' : 'faulty.mjs', folder))
const options = { nodes: 2, images: [{ image: 'shop/reporter', program }] }

export default scenario('a former leader overwrites nothing', options, ({ apply, always, run }) => {
  apply(manifests)
  let newestTerm = 0
  const order = always('the term of the report never decreases', (c) => {
    const term = Number(c.get('configmaps', 'report')?.data?.['term'])
    newestTerm = Math.max(newestTerm, term)
    return term === newestTerm
  })
  run('2m')
  order.stop()
})
