import { readFileSync } from 'node:fs'
import { scenario } from 'kube-orrery'
import { loadProgram } from 'kube-orrery/node'
import { runScenario } from 'kube-orrery/testing'
import { expect, test } from 'vitest'

const locate = (file: string) => new URL(file, import.meta.url)

async function pauseLeader(file: string) {
  const options = { nodes: 2, images: [{ image: 'shop/reporter', program: await loadProgram(locate(file)) }] }
  return runScenario(
    scenario('a former leader overwrites nothing', options, ({ cluster, apply, runUntil, always, run }) => {
      const readReport = () => cluster.get('configmap/report')?.data ?? {}
      apply(readFileSync(locate('app.yaml'), 'utf8'))
      runUntil(() => readReport()['term'] === '1')
      const leader = `pod/${readReport()['writer']}`
      // The pause falls between two writes.
      run('500ms')
      cluster.faults.pause(leader)
      runUntil(() => readReport()['term'] === '2')
      const newTerm = always('the report stays in the new term', () => readReport()['term'] === '2')
      cluster.faults.resume(leader)
      run('10s')
      newTerm.stop()
    }),
  )
}

test('a leader that trusts its own belief writes after its pause', async () => {
  const { failures } = await pauseLeader('faulty.mjs')
  expect(failures).toMatchObject([{ property: 'the report stays in the new term' }])
})

test('a fencing token stops the former leader', async () => {
  expect(await pauseLeader('repaired.mjs')).toMatchObject({ status: 'passed' })
})
