/** What the scenarios share. `REPAIRED=1` in the environment selects the repaired version of each. */
import type { Manifest, RequestOptions, ScenarioContext } from 'kube-orrery'
import { loadProgram } from 'kube-orrery/node'

export const isRepaired = process.env['REPAIRED'] === '1'

function locateProgram(name: string): URL {
  const isDatabase = name === 'redis' || name === 'postgres'
  const folder = isDatabase ? '../../../../docs/examples/programs/databases' : 'programs'
  return new URL(`${folder}/${name}.mjs`, import.meta.url)
}

/** Returns the cluster options and the manifests for a service in `programs/` and the stand-ins that it calls. */
export async function loadService(service: string, ...standIns: string[]) {
  const names = [service, ...standIns]
  const images = await Promise.all(
    names.map(async (name) => ({
      image: `shop/${name}`,
      program: await loadProgram(locateProgram(name)),
      standIn: standIns.includes(name),
    })),
  )
  return { options: { nodes: 1, images }, manifests: names.flatMap(createManifests) }
}

/** A StatefulSet with a claim, so that a lost pod comes back, alone and with its data. */
function createManifests(name: string): Manifest[] {
  const labels = { app: name }
  const port = { redis: 6379, postgres: 5432, directory: 7000 }[name] ?? 80
  const env = isRepaired ? [{ name: 'REPAIRED', value: '1' }] : []
  if (name === 'postgres')
    env.push({ name: 'PGDATA', value: '/data/pg' }, { name: 'POSTGRES_PASSWORD', value: 'example' })
  const args = name === 'redis' ? ['--appendonly', 'yes', '--appendfsync', 'always'] : []
  const container = { name, image: `shop/${name}:1`, args, env, volumeMounts: [{ name: 'data', mountPath: '/data' }] }
  const spec = {
    serviceName: name,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container] } },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  }
  return [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec },
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: labels, ports: [{ port }] } },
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
