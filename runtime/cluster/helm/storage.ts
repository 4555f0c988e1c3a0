/** Keeps the revisions of a release in Secrets that the real Helm can read (Helm's pkg/storage). */

import { decodeBase64, encodeBase64 } from '#base/encoding/base64'
import type { ApiObject, Secret } from '#protocol/objects'
import { RELEASE_SECRET_TYPE, toReleaseSecretName } from '#runtime/cluster-state/queries/release-view'
import { getNextStatus, type ReleaseEvent, type ReleaseStatus } from '#runtime/inspection/lifecycle/helm-release'
import { catchReleaseError, type HelmClient } from './client.ts'
import type { HelmProgram } from './program.ts'

export interface ReleaseHook {
  readonly name?: string
  readonly kind?: string
  readonly path: string
  readonly manifest: string
  readonly events?: readonly string[]
  readonly weight?: number
  readonly delete_policies?: readonly string[]
  last_run?: { readonly started_at?: string; readonly completed_at?: string; readonly phase: string }
}

/** One revision, as Helm serializes it. The fields that are left out, such as templates, are only carried along. */
export interface Release {
  readonly name: string
  readonly namespace: string
  readonly version: number
  /** The values that the user has supplied. */
  readonly config?: unknown
  /** Its `values` are the defaults, into which Helm has merged those of the chart's dependencies. */
  readonly chart?: { readonly values?: unknown }
  readonly manifest?: string
  readonly hooks?: readonly ReleaseHook[]
  /** Only Helm 4 sets it. */
  readonly apply_method?: 'ssa' | 'csa'
  info: {
    readonly status: ReleaseStatus
    readonly description: string
    readonly first_deployed: string
    readonly last_deployed: string
    readonly deleted?: string
    readonly notes?: string | undefined
  }
}

/** A stored revision. Its labels answer most questions, so its chart is decoded only on demand. */
export interface Revision {
  readonly version: number
  readonly status: ReleaseStatus
  read(): Release
}

/** The default of `--history-max`. */
const MAX_HISTORY = 10
const DECODER = new TextDecoder()

/** Gives `release` itself the status to which the event leads in `helmReleaseLifecycleMachine`, and returns it. */
export function transition(release: Release, event: ReleaseEvent, description = release.info.description): Release {
  release.info = { ...release.info, status: getNextStatus(release.info.status, event), description }
  return release
}

/** Each change of status stores the release again, so its two large fields, which stay the same, are parts of their own. */
const serializeInParts = ({ chart, manifest = '', ...rest }: Release): string[] => [
  `{"chart":${JSON.stringify(chart ?? null)},`,
  `"manifest":${JSON.stringify(manifest)},`,
  JSON.stringify(rest).slice(1),
]

export class ReleaseStorage {
  private readonly client: HelmClient
  private readonly program: HelmProgram
  private readonly name: string
  private readonly namespace: string

  constructor(client: HelmClient, program: HelmProgram, name: string, namespace: string) {
    this.client = client
    this.program = program
    this.name = name
    this.namespace = namespace
  }

  /** Lists the revisions, oldest first. */
  list(): Revision[] {
    const options = { labelSelector: `owner=helm,name=${this.name}` }
    const { list } = this.client.request({ verb: 'list', resource: 'secrets', namespace: this.namespace, options })
    const revisions = ([...(list?.objects.values() ?? [])] as Secret[]).map((secret) => ({
      version: Number(secret.metadata.labels?.['version']),
      status: secret.metadata.labels?.['status'] as ReleaseStatus,
      read: () => decodeRelease(secret, this.program),
    }))
    return revisions.sort((a, b) => a.version - b.version)
  }

  create(release: Release): void {
    this.client.request({ verb: 'create', ...this.toTarget(release), body: encodeRelease(release, this.program) })
  }

  update(release: Release): void {
    this.client.request({ verb: 'update', ...this.toTarget(release), body: encodeRelease(release, this.program) })
  }

  /** Like `update`, but a failure does not end the command, which leaves the stored status behind. */
  tryUpdate(release: Release): void {
    catchReleaseError(() => this.update(release))
  }

  delete(revision: Pick<Revision, 'version'>): void {
    const { name, namespace } = this.toTarget(revision)
    this.client.delete({
      resource: 'secrets',
      object: { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } },
    })
  }

  supersedeDeployed(): void {
    const deployed = this.list().filter(({ status }) => status === 'deployed')
    for (const revision of deployed) this.tryUpdate(transition(revision.read(), 'supersede'))
  }

  /** Makes room for one more revision. The one that is deployed stays, however old it is. */
  removeLeastRecent(history: readonly Revision[], historyMax = MAX_HISTORY): void {
    if (historyMax === 0) return
    const deployed = history.findLast(({ status }) => status === 'deployed')
    const excess = Math.max(0, history.length + 1 - historyMax)
    for (const revision of history.filter((each) => each !== deployed).slice(0, excess)) this.delete(revision)
  }

  private toTarget({ version }: Pick<Revision, 'version'>) {
    return { resource: 'secrets', namespace: this.namespace, name: toReleaseSecretName(this.name, version) }
  }
}

/** Returns the Secret that stores a revision. */
export function encodeRelease(release: Release, program: Pick<HelmProgram, 'gzip'>): ApiObject {
  const { name, namespace, version, info } = release
  const labels = { name, owner: 'helm', status: info.status, version: String(version) }
  // Helm encodes the archive itself, before the API encodes the Secret's data.
  const data = { release: encodeBase64(encodeBase64(program.gzip(serializeInParts(release)))) }
  const metadata = { name: toReleaseSecretName(name, version), namespace, labels }
  return { apiVersion: 'v1', kind: 'Secret', type: RELEASE_SECRET_TYPE, metadata, data } as Secret
}

export function decodeRelease({ data }: Secret, program: HelmProgram): Release {
  const text = DECODER.decode(decodeBase64(data?.['release'] ?? '').bytes)
  return JSON.parse(program.gunzip(decodeBase64(text).bytes))
}
