/** The container runtimes, as their CRI clients see them. A runtime's address is `<name>/<node>`. */
import type { ActorAddress, Exchange } from '#actor-model/contract'
import type { CriErrorResponse, CriEvents, CriRequest, CriResponse, GetContainerEvents } from './cri.ts'
import type { PodLookupRequest, PodLookupResponse } from './network.ts'
import type {
  CniConfigured,
  ContainerExited,
  ContainerStarted,
  ImageProfile,
  LogRequest,
  LogResponse,
  SandboxReady,
  SandboxStopped,
  VolumeChanged,
} from './workload.ts'

export const CONTAINER_RUNTIME_NAMES = ['containerd', 'cri-o', 'docker'] as const
/** `docker` is Docker Engine behind cri-dockerd. */
export type ContainerRuntimeName = (typeof CONTAINER_RUNTIME_NAMES)[number]

/** The Node's `containerRuntimeVersion` and the kubelet's `--container-runtime-endpoint`. CRI-O follows Kubernetes' releases. */
export const CONTAINER_RUNTIMES = {
  containerd: { getVersion: () => 'containerd://1.6.20', socket: '/run/containerd/containerd.sock' },
  'cri-o': { getVersion: (release: string) => `cri-o://${release}.0`, socket: '/var/run/crio/crio.sock' },
  docker: { getVersion: () => 'docker://27.5.1', socket: '/var/run/cri-dockerd.sock' },
} as const

export const isContainerRuntimeName = (name: string): boolean => Object.hasOwn(CONTAINER_RUNTIMES, name)

/** Returns the runtime that an address, a `containerID` or a `containerRuntimeVersion` names. Default containerd. */
export const parseRuntimeName = (text = ''): ContainerRuntimeName =>
  CONTAINER_RUNTIME_NAMES.find((name) => text.startsWith(name)) ?? 'containerd'

/** Input of the `containerd` machine. */
export interface ContainerdInput {
  readonly node: string
  readonly nodeIP: string
  /** The node's pod CIDR. If absent, a later `cni.configured` event provides it. */
  readonly podCIDR?: string
  /** Image behaviours, most specific first. They take precedence over the built-in images and the default. */
  readonly images: readonly ImageProfile[]
  /** The size of the disk that holds the images. Default: unlimited. */
  readonly diskBytes?: number | undefined
  /** A number that changes with each boot of the host, which sets it. */
  readonly bootSeed?: number
}

/** One machine plays every container runtime. */
export interface ContainerRuntimeProtocol {
  readonly machine: 'containerd'
  readonly input: ContainerdInput
  readonly events: CniConfigured | ContainerStarted | ContainerExited | SandboxReady | SandboxStopped | VolumeChanged
  readonly calls:
    | Exchange<CriRequest, CriResponse | CriErrorResponse>
    | Exchange<LogRequest, LogResponse>
    | Exchange<PodLookupRequest, PodLookupResponse>
  readonly streams: Exchange<GetContainerEvents, CriEvents>
}

export type RuntimeAddress = ActorAddress<ContainerRuntimeProtocol>
/** Returns the address of a node's runtime, given its name or the `containerRuntimeVersion` that the node reports. */
export const getRuntimeAddress = (node: string, reported: string | undefined): RuntimeAddress =>
  [parseRuntimeName(reported), node].join('/')
