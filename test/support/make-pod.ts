import type { Pod } from '#protocol/objects'

/** The parts are not checked, because tests also build pods that are incomplete or invalid. */
interface PodParts {
  readonly metadata?: object | undefined
  /** Fields of the only container. `spec.containers` replaces that container. */
  readonly container?: object | undefined
  readonly spec?: object | undefined
  readonly status?: object | undefined
}

/** Builds a pod with one container, `main`, that runs nginx. It has no namespace, UID or status unless they are given. */
export const makePod = (name: string, { metadata, container, spec, status }: PodParts = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, ...metadata },
  spec: { containers: [{ name: 'main', image: 'nginx:1.27', ...container }], ...spec },
  ...(status && { status }),
})
