import { readFileSync } from 'node:fs'
import { scenario } from 'kube-orrery'
import { loadProgram } from 'kube-orrery/node'
import { runScenario } from 'kube-orrery/testing'
import { expect, test } from 'vitest'

const locate = (file: string) => new URL(file, import.meta.url)

async function runRollout(file: string) {
  const options = { nodes: 2, images: [{ image: 'shop/api', program: await loadProgram(locate(file)) }] }
  return runScenario(
    scenario(
      'a rollout loses no request',
      options,
      ({ apply, waitForReady, traffic, kubectl, always, run, assert }) => {
        apply(readFileSync(locate('app.yaml'), 'utf8'))
        waitForReady()
        const requests = traffic('http://api/report', { perSecond: 5, timeout: '10s' })
        const noFailure = always('no request fails', () => requests.failed === 0)
        run('10s')
        assert.ok(requests.succeeded > 0)
        kubectl.rolloutRestart('deployment/api')
        run('30s')
        noFailure.stop()
      },
    ),
  )
}

test('a server that exits at SIGTERM drops the requests in progress', async () => {
  const { failures } = await runRollout('faulty.mjs')
  expect(failures).toMatchObject([{ property: 'no request fails' }])
})

test('a server that closes first loses none', async () => {
  expect(await runRollout('repaired.mjs')).toMatchObject({ status: 'passed' })
})
