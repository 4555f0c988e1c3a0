/** The `check-*` rows: the whole `orrery check` process, with its default number of threads. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const PRINT_PEAK_MEMORY = "data:text/javascript,process.on('exit', () => console.error(process.resourceUsage().maxRSS))"

/** @param input The manifests, if `path` is `-`. */
export function measureManifestCheck(
  path: string,
  input = '',
  flags: readonly string[] = [],
): [elapsedMs: number, peakMb: number] {
  const { elapsedMs, peakMb } = runCheck([path, ...flags], { input })
  return [elapsedMs, peakMb]
}

/** @param options.launcher A command that runs its remaining arguments. */
export function runCheck(args: readonly string[], { input = '', launcher = [] as readonly string[] }) {
  const node = [process.execPath, '--import', PRINT_PEAK_MEMORY]
  const [program = '', ...rest] = [...launcher, ...node, 'cli/orrery.js', 'check', ...args]
  const startedAt = performance.now()
  const { error, status, stdout, stderr } = spawnSync(program, rest, { input, encoding: 'utf8' })
  if (status !== 0) throw error ?? new Error(`orrery check exited with ${status}:\n${stdout}${stderr}`)
  return { elapsedMs: performance.now() - startedAt, peakMb: Number(stderr.trim().split('\n').at(-1)) / 1_024, stdout }
}

/** The change releases a new image of one service. */
export function measureChangeCheck(services: number): ReturnType<typeof measureManifestCheck> {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'))
  const base = generateApplication(services)
  writeFileSync(join(folder, 'base.yaml'), base)
  try {
    return measureManifestCheck('-', base.replace('service-1:1.0', 'service-1:1.1'), [
      '--base',
      join(folder, 'base.yaml'),
    ])
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Each service calls the next. Every third has one replica and none has a preStop hook, so each has a patch to verify. */
export const generateApplication = (services: number): string =>
  Array.from(
    { length: services },
    (_, i) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: service-${i} }
spec:
  replicas: ${i % 3 === 2 ? 1 : 2}
  selector: { matchLabels: { app: service-${i} } }
  template:
    metadata: { labels: { app: service-${i} } }
    spec:
      containers:
        - name: server
          image: registry.example.com/service-${i}:1.0
          ports: [{ containerPort: 8080 }]
          env: [{ name: BACKEND_URL, value: "http://service-${(i + 1) % services}" }]
          resources: { requests: { cpu: 100m, memory: 64Mi } }
          readinessProbe: { httpGet: { path: /ready, port: 8080 } }
          livenessProbe: { httpGet: { path: /health, port: 8080 } }
---
apiVersion: v1
kind: Service
metadata: { name: service-${i} }
spec:
  selector: { app: service-${i} }
  ports: [{ port: 80, targetPort: 8080 }]
`,
  ).join('---')
