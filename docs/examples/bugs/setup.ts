/** What the scenarios share. `REPAIRED=1` in the environment selects the repaired version of each. */
import type { Manifest, RequestOptions, ScenarioContext } from 'kube-orrery'
import { loadProgram } from 'kube-orrery/node'

export const isRepaired = process.env['REPAIRED'] === '1'

/** Returns the cluster options and the manifests for a service in `programs/` and the stand-ins that it calls. */
export async function loadService(service: string, ...standIns: string[]) {
  const names = [service, ...standIns]
  const images = await Promise.all(
    names.map(async (name) => ({
      image: `shop/${name}`,
      program: await loadProgram(new URL(`programs/${name}.mjs`, import.meta.url)),
      standIn: standIns.includes(name),
    })),
  )
  return { options: { nodes: 1, images }, manifests: names.flatMap(createManifests) }
}

function createManifests(name: string): Manifest[] {
  const labels = { app: name }
  const env = isRepaired ? [{ name: 'REPAIRED', value: '1' }] : []
  const container = { name, image: `shop/${name}:1`, env, volumeMounts: [{ name: 'data', mountPath: '/data' }] }
  const spec = { containers: [container], volumes: [{ name: 'data', emptyDir: {} }] }
  return [
    { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels }, spec },
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: labels, ports: [{ port: 80 }] } },
  ]
}

/** Posts `item-1` to `item-20`, once each and three seconds apart. Returns those that the service has accepted. */
export function postItems({ request, run }: ScenarioContext, url: string): string[] {
  const accepted: string[] = []
  for (let number = 1; number <= 20; number++) {
    const body = `item-${number}`
    if (request(url, { method: 'POST', body, timeout: '10s' }).failure === undefined) accepted.push(body)
    run('3s')
  }
  return accepted
}

/** Repeats a request until it succeeds, for about ten minutes, and returns the body of the response. */
export function requestWithRetries({ request, run }: ScenarioContext, url: string, options?: RequestOptions): string {
  for (let attempt = 0; attempt < 120; attempt++) {
    const { status, body = '' } = request(url, options)
    if (status === 200) return body
    run('5s')
  }
  throw new Error(`${url} does not answer`)
}
