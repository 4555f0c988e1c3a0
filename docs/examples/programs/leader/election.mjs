// Leader election with a Lease, as client-go does it. `leadership.term` is set while this pod believes that it leads.
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
const LEASE = '/apis/coordination.k8s.io/v1/namespaces/default/leases/reporter'
const LEASE_SECONDS = 15

export const identity = process.env.HOSTNAME
export const leadership = { term: undefined }

export async function callApi(method, path, body) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const response = await fetch(`https://kubernetes.default.svc${path}`, {
    method,
    headers: { authorization: `Bearer ${await readFile(`${ACCOUNT}/token`, 'utf8')}`, 'content-type': type },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(5_000),
  })
  const object = await response.json()
  if (!response.ok) throw new Error(object.message)
  return object
}

export async function repeat(intervalMs, task) {
  for (;;) {
    await task().catch((error) => console.error(error.message))
    await sleep(intervalMs)
  }
}

/** Returns the term of this pod, or undefined if another pod leads. */
async function acquireOrRenew() {
  const lease = await callApi('GET', LEASE)
  const { holderIdentity, renewTime = 0, leaseTransitions = 0 } = lease.spec
  const isHolder = holderIdentity === identity
  if (!isHolder && Date.now() < new Date(renewTime).getTime() + LEASE_SECONDS * 1_000) return undefined
  const spec = {
    holderIdentity: identity,
    leaseDurationSeconds: LEASE_SECONDS,
    leaseTransitions: isHolder ? leaseTransitions : leaseTransitions + 1,
    renewTime: new Date().toISOString().replace('Z', '000Z'),
  }
  await callApi('PUT', LEASE, { ...lease, spec })
  return spec.leaseTransitions
}

repeat(2_000, async () => {
  leadership.term = await acquireOrRenew().catch((error) => console.error(error.message))
})
