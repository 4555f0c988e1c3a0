/** Requests the recorded paths of the kubelet's port 10250 through the API server's node proxy. */

import { join } from 'node:path'
import { buildGetRequest } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { type RecordingFamily, summarizeOutcomes } from '../family.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { readJsonFile } from '../recording-files.ts'

/** JSON and metrics were recorded as shapes, without a body. None of them is served, so they never match. */
interface RecordedEndpoint {
  readonly status: number
  readonly body?: string
}
const FAMILY = 'node-object/kubelet-endpoints'
const CLIENT_ADDRESS = 'driver/outside'

export const kubeletEndpointsFamily: RecordingFamily = {
  area: 'node',
  family: FAMILY,
  replay(folder) {
    const endpoints = readJsonFile<Readonly<Record<string, RecordedEndpoint>>>(join(folder, `node/${FAMILY}.json`))
    if (endpoints === undefined) return undefined
    const cluster = createCluster({ ...RECORDED_RELEASE, nodes: 1 })
    const outcomes = Object.entries(endpoints).map(([name, { status, body }]) => {
      const actual = requestPath(cluster, `/${name}`)
      return {
        name,
        differences:
          actual?.status === status && actual.body === body ? [] : [`got ${actual?.status}: ${actual?.body}`],
      }
    })
    return summarizeOutcomes('node', FAMILY, outcomes)
  },
}

function requestPath(cluster: Cluster, path: string): ApiResponse['response'] {
  const responses: ApiResponse[] = []
  cluster.system.bindExternal(CLIENT_ADDRESS, ({ event }) => responses.push(event as ApiResponse))
  const event = {
    ...buildGetRequest(ADMIN_USER, { resource: 'nodes', name: 'node-1', subresource: 'proxy' }),
    body: { path },
  }
  cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: CLIENT_ADDRESS, event })
  cluster.run(100)
  return responses[0]?.response
}
