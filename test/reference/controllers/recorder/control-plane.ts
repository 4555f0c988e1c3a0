/** A real control plane with four nodes and scripted kubelets. It keeps every watch event and audited request. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CRD_RESOURCE } from '#api/crd/crd'
import { getEstablishedCrdResources } from '#api/crd/served-resources'
import type { FeatureGates } from '#api/versions/features'
import { buildCreateRequest } from '#client/requests'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, Pod } from '#protocol/objects'
import { type RealApiServer, startRealApiServer } from '#test/support/real-kubernetes'
import { POD_METRICS_RESOURCE } from '../pod-metrics.ts'
import { ADMIN_USER, ScriptedKubelets } from '../scripted-kubelets.ts'
import { buildKwokNode } from '../statuses.ts'
import type { JsonObject } from '../trace.ts'
import { encodeRequest, getCollectionPath, type WatchEvent, watchResource } from './http.ts'

/** The resources that are watched, and that steps can name. */
export const RESOURCES_BY_KIND: Readonly<Record<string, string>> = {
  ConfigMap: 'configmaps',
  ControllerRevision: 'controllerrevisions.apps',
  CustomResourceDefinition: CRD_RESOURCE,
  DaemonSet: 'daemonsets.apps',
  Deployment: 'deployments.apps',
  Endpoints: 'endpoints',
  EndpointSlice: 'endpointslices.discovery.k8s.io',
  Event: 'events',
  HorizontalPodAutoscaler: 'horizontalpodautoscalers.autoscaling',
  Job: 'jobs.batch',
  Namespace: 'namespaces',
  Node: 'nodes',
  PersistentVolumeClaim: 'persistentvolumeclaims',
  Pod: 'pods',
  PodDisruptionBudget: 'poddisruptionbudgets.policy',
  PriorityClass: 'priorityclasses.scheduling.k8s.io',
  ReplicaSet: 'replicasets.apps',
  ReplicationController: 'replicationcontrollers',
  ResourceQuota: 'resourcequotas',
  Service: 'services',
  ServiceAccount: 'serviceaccounts',
  StatefulSet: 'statefulsets.apps',
}
const CLIENT_LIMITS = ['--kube-api-qps=500', '--kube-api-burst=500']
const AUDIT_POLICY = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'Metadata', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] }],
}

export interface WatchedChange extends WatchEvent {
  /** Wall-clock time of arrival, in ms. */
  readonly at: number
}
export interface AuditEvent {
  readonly requestReceivedTimestamp: string
  readonly verb: string
  readonly userAgent?: string
  readonly user: { readonly username: string }
  readonly objectRef?: Readonly<Partial<Record<'resource' | 'subresource' | 'namespace' | 'name', string>>>
  readonly responseStatus: { readonly code: number }
}

export class RecordedControlPlane {
  readonly changes: WatchedChange[] = []
  readonly kubelets: ScriptedKubelets
  private readonly customResourcesByKind = new Map<string, string>()
  private readonly server: RealApiServer
  private readonly auditLog: string

  static async start(release: string, featureGates: FeatureGates): Promise<RecordedControlPlane> {
    const folder = mkdtempSync(join(tmpdir(), 'orrery-audit-'))
    process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
    const [policy, auditLog] = [join(folder, 'policy.json'), join(folder, 'audit.log')]
    writeFileSync(policy, JSON.stringify(AUDIT_POLICY))
    const flags = [
      `--audit-policy-file=${policy}`,
      `--audit-log-path=${auditLog}`,
      '--service-cluster-ip-range=10.96.0.0/16',
    ]
    const controlPlane = new RecordedControlPlane(await startRealApiServer(release, { flags, featureGates }), auditLog)
    await controlPlane.boot()
    return controlPlane
  }

  private constructor(server: RealApiServer, auditLog: string) {
    this.server = server
    this.auditLog = auditLog
    // The requests for one object must arrive in order.
    const lastRequests = new Map<string, Promise<unknown>>()
    this.kubelets = new ScriptedKubelets({
      resetsStartTimeOnExit: false,
      getLagMs: () => 0,
      get now() {
        return Date.now()
      },
      get clock() {
        return Date.now()
      },
      sendRequest: (request) => {
        const key = `${request.namespace}/${request.name}`
        const previous = lastRequests.get(key) ?? Promise.resolve()
        lastRequests.set(
          key,
          previous.then(() => this.send(request)),
        )
      },
    })
    setInterval(() => this.kubelets.run(), 10)
  }

  private async boot(): Promise<void> {
    await this.create(CRD_RESOURCE, buildPodMetricsCrd())
    await Promise.all(Object.values(RESOURCES_BY_KIND).map((resource) => this.watch(resource)))
    for (const i of [1, 2, 3, 4]) await this.create('nodes', buildKwokNode(i, Date.now()))
    this.server.startComponent('kube-scheduler', CLIENT_LIMITS)
    this.server.startComponent('kube-controller-manager', [
      ...CLIENT_LIMITS,
      '--use-service-account-credentials',
      '--allocate-node-cidrs',
      '--cluster-cidr=10.244.0.0/16',
    ])
    await this.waitFor(({ kind, metadata }) => kind === 'ServiceAccount' && metadata.namespace === 'default')
    // The remaining controllers start, and the nodes lose their not-ready taints.
    await sleep(20_000)
  }

  /** Waits until an object that satisfies `predicate` has been seen. */
  async waitFor(predicate: (object: ApiObject) => boolean): Promise<void> {
    const deadline = Date.now() + 180_000
    while (!this.changes.some(({ object }) => predicate(object))) {
      if (Date.now() > deadline) throw new Error(`no object satisfies ${predicate}`)
      await sleep(50)
    }
  }

  async create(resource: string, object: { readonly metadata: { readonly name: string } }): Promise<void> {
    const { code, body } = await this.send(buildCreateRequest(ADMIN_USER, { resource, ...object.metadata }, object))
    if (code !== 201) throw new Error(`cannot create ${resource}: ${JSON.stringify(body)}`)
  }

  async send(request: ApiRequest): Promise<{ readonly code: number; readonly body: JsonObject }> {
    const { code, body } = await this.server.send(encodeRequest(request))
    return { code, body: JSON.parse(body.toString()) as JsonObject }
  }

  findCustomResource(kind: string): string | undefined {
    return this.customResourcesByKind.get(kind)
  }

  readAuditLog(): readonly AuditEvent[] {
    const completeLines = readFileSync(this.auditLog, 'utf8').split('\n').slice(0, -1)
    return completeLines.map((line) => JSON.parse(line) as AuditEvent)
  }

  private watch(resource: string): Promise<void> {
    return watchResource(this.server, resource, (event) => this.handleChange({ ...event, at: Date.now() }))
  }

  private watchCustomResource(crd: ApiObject): void {
    for (const { kind } of getEstablishedCrdResources([crd])) {
      if (this.customResourcesByKind.has(kind) || kind === POD_METRICS_RESOURCE.kind) continue
      this.customResourcesByKind.set(kind, crd.metadata.name)
      // The server refuses a watch until a list has initialized its cache for the new resource.
      void sleep(500)
        .then(() => this.server.send({ method: 'GET', path: getCollectionPath(crd.metadata.name), headers: {} }))
        .then(() => sleep(2_000))
        .then(() => this.watch(crd.metadata.name))
    }
  }

  private handleChange(change: WatchedChange): void {
    this.changes.push(change)
    const { type, object } = change
    const { name } = object.metadata
    if (object.kind === 'Node' && type === 'ADDED') this.kubelets.nodeAdded(name, !name.startsWith('kwok-'))
    if (object.kind === 'Node' && type === 'DELETED') this.kubelets.nodeDeleted(name)
    if (object.kind === 'CustomResourceDefinition') this.watchCustomResource(object)
    if (object.kind !== 'Pod') return
    if (type === 'DELETED') this.kubelets.podDeleted(object as Pod)
    else this.kubelets.syncPod(object as Pod)
  }
}

function buildPodMetricsCrd() {
  const { plural, group, version, kind } = POD_METRICS_RESOURCE
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: version, served: true, storage: true, schema }]
  return {
    metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' } },
    spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
  }
}
