import { expect, test } from 'vitest'
import {
  buildContainerMounts,
  formatPodWithUid,
  generateContainerConfig,
  generatePodSandboxConfig,
  verifyRunAsNonRoot,
} from '#machines/node/kubelet/pod/container-config'
import { makePendingPod, NGINX_IMAGE } from '#test/support/fixtures/kubelet'

const DOWNWARD_API = { podIPs: ['10.0.0.1'], hostIP: '192.168.1.1', capacity: {} }

test('the sandbox config contains the pod name, labels and ports', () => {
  const testPod = makePendingPod(
    { containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 8080 }] }] },
    { labels: { app: 'web' } },
  )
  expect(generatePodSandboxConfig(testPod, 2)).toMatchObject({
    metadata: { name: 'web', namespace: 'default', uid: 'u1', attempt: 2 },
    hostname: 'web',
    hostNetwork: false,
    labels: { app: 'web', 'io.kubernetes.pod.uid': 'u1' },
    portMappings: [{ protocol: 'TCP', containerPort: 80, hostPort: 8080, hostIp: '' }],
  })
  expect(formatPodWithUid(testPod)).toBe('web_default(u1)')
})
test('expands variables in the command and args', () => {
  const container = {
    name: 'c',
    image: 'x',
    command: ['a', '$(B)'],
    args: ['$(B)'],
    env: [{ name: 'B', value: '1' }],
    workingDir: '/w',
    stdin: true,
    tty: false,
  }
  const result = generateContainerConfig(makePendingPod({ containers: [container] }), container, 3, {}, DOWNWARD_API)
  expect(result).toMatchObject({
    config: { metadata: { name: 'c', attempt: 3 }, command: ['a', '1'], args: ['1'], workingDir: '/w', stdin: true },
  })
})
test('mounts include projected files', () => {
  const container = {
    name: 'c',
    volumeMounts: [
      { name: 'd', mountPath: '/d', readOnly: true, subPath: 's' },
      { name: 'e', mountPath: '/e' },
    ],
  }
  const testPod = makePendingPod(
    {
      containers: [container],
      volumes: [
        { name: 'd', downwardAPI: { items: [{ path: 'l', fieldRef: { fieldPath: 'metadata.labels' } }] } },
        { name: 'e', emptyDir: {} },
      ],
    },
    { labels: { b: '2', a: '1' } },
  )
  expect(buildContainerMounts(testPod, container, {}, DOWNWARD_API, {})).toEqual([
    {
      volume: 'd',
      containerPath: '/d',
      readonly: true,
      directoryMode: 0o1777,
      subPath: 's',
      files: { l: 'a="1"\nb="2"' },
    },
    { volume: 'e', containerPath: '/e', readonly: false, directoryMode: 0o777 },
  ])
})
test('checks runAsNonRoot against the image user', () => {
  const testPod = makePendingPod({ securityContext: { runAsNonRoot: true } })
  const c = { name: 'c' }
  const location = '(pod: "web_default(u1)", container: c)'
  expect(verifyRunAsNonRoot(testPod, c, NGINX_IMAGE)).toBe(
    `container has runAsNonRoot and image will run as root ${location}`,
  )
  expect(verifyRunAsNonRoot(testPod, c, { ...NGINX_IMAGE, user: 'bob' })).toBe(
    `container has runAsNonRoot and image has non-numeric user (bob), cannot verify user is non-root ${location}`,
  )
  expect(verifyRunAsNonRoot(testPod, c, { ...NGINX_IMAGE, user: '7' })).toBeUndefined()
  expect(verifyRunAsNonRoot(testPod, { name: 'c', securityContext: { runAsUser: 0 } }, NGINX_IMAGE)).toBe(
    `container's runAsUser breaks non-root policy ${location}`,
  )
  expect(verifyRunAsNonRoot(testPod, { name: 'c', securityContext: { runAsUser: 5 } }, NGINX_IMAGE)).toBeUndefined()
  expect(verifyRunAsNonRoot(makePendingPod(), c, NGINX_IMAGE)).toBeUndefined()
})
test('a hostnameOverride of 64 bytes is truncated like any other hostname', () => {
  const pod = makePendingPod({ hostnameOverride: `${'h'.repeat(62)}.x` })
  expect(generatePodSandboxConfig(pod, 0).hostname).toBe('h'.repeat(62))
})
