/** The test that `orrery init` writes for a chart. */

import { readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { tryCall } from '#actor-model/base/try-call'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { listFolder } from '../common/confine.ts'
import { InvalidInputError } from '../common/errors.ts'
import { PACKAGE_ROOT } from '../common/package-root.ts'
import { visitArchive } from './chart-schemas.ts'
import { readIgnoreRules } from './ignore.ts'
import { getHelmVersion } from './process.ts'
import { getReleaseName, renderChart } from './render.ts'

const LOAD_BALANCER_TYPE = /^ *\w*[tT]ype: *["']?LoadBalancer\b/m
/** A template may take the kind from a value, as in `kind: {{ .kind | default "HTTPRoute" }}`. */
const ROUTE_KIND = /\bkind\b.{0,80}\b(?:Ingress|HTTPRoute)\b|\bgateway\.networking\.k8s\.io\/v/
const INGRESS_CLASS_KIND = /\bkind"?: *["']?IngressClass\b/

const listChartFiles = (chart: string): readonly string[] => listFolder(chart, chart, readIgnoreRules(chart)).files

/**
 * Whether `--wait` is likely to need a load balancer. Other tests get no cloud, because its disks attach to one node at
 * a time, which can block a rollout that would finish on the user's cluster.
 */
function needsCloud(chart: string): boolean {
  const files = listChartFiles(chart).filter((file) => /^values\.yaml$|^templates[\\/]/.test(relative(chart, file)))
  if (!files.some((file) => LOAD_BALANCER_TYPE.test(readFileSync(file, 'utf8')))) return false
  // The test itself says that Helm is missing.
  return tryCall(() => getHelmVersion())?.major === 3
}

/** Reads the templates and default values of a chart and its subcharts. */
function readTemplatesAndValues(chart: string): string[] {
  const texts: string[] = []
  const isWanted = (path: string): boolean => /(?:^|[\\/])(?:values\.yaml$|templates[\\/])/.test(path)
  for (const file of listChartFiles(chart)) {
    if (file.endsWith('.tgz')) visitArchive(file, (content, path) => isWanted(path) && texts.push(content.toString()))
    else if (isWanted(relative(chart, file))) texts.push(readFileSync(file, 'utf8'))
  }
  return texts
}

/**
 * Whether the chart can have routes, and brings no controller for them. Routes that are off by default count, because
 * the user may turn them on in the test.
 */
function needsIngress(chart: string): boolean {
  const texts = readTemplatesAndValues(chart)
  if (!texts.some((text) => ROUTE_KIND.test(text))) return false
  if (!texts.some((text) => INGRESS_CLASS_KIND.test(text))) return true
  // Many applications bundle an ingress controller that is off by default.
  try {
    const rendered = renderChart(chart, chart, getApiProfile(resolveFeatures()), {}, { quiet: true })
    return !rendered.some(({ text }) => INGRESS_CLASS_KIND.test(text))
  } catch (error) {
    if (error instanceof InvalidInputError) return false
    throw error
  }
}

const CLOUD_COMMENT = `// A simulated cloud gives the chart's LoadBalancer Service the address that Helm 3 waits for. It needs no account.
// It also provides the disks, so choose the one that is most like your cluster: 'aws', 'azure' or 'gcp'.
`

function formatOptions(hasCloud: boolean, hasIngress: boolean): string {
  const options = hasIngress ? 'nodes: 3, ingress: true' : 'nodes: 3'
  if (!hasCloud) return `const options = { ${options} }`
  return `${CLOUD_COMMENT}const options = { ${options}, cloud: 'azure' } as const`
}

const ROUTES_FILE = 'orrery.routes.ts'
/** The extension `.js` is valid under every `tsconfig.json` that the project may already have. */
const ROUTES_IMPORT = "import { listRoutes } from './orrery.routes.js'\n"
const ROUTES_CHECK = `  // Each host and path of an Ingress or HTTPRoute is requested. Only no answer or a 5xx fails.
  for (const { url, answers } of listRoutes(cluster)) eventually(\`\${url} answers\`, answers, { within: '1m', stableFor: 0 })
`

/**
 * Returns the content of each file of the test, by name. The test reads the routes when it runs, so that it follows the
 * chart and its values.
 *
 * @param project The folder in which the files are saved.
 */
export function createChartTestFiles(chart: string, project: string): Record<string, string> {
  const hasIngress = needsIngress(chart)
  const test = { 'chart.test.ts': formatChartTest(chart, project, hasIngress) }
  if (!hasIngress) return test
  return { ...test, [ROUTES_FILE]: readFileSync(join(PACKAGE_ROOT, 'docs/examples/chart-routes', ROUTES_FILE), 'utf8') }
}

function formatChartTest(chart: string, project: string, hasIngress: boolean): string {
  const path = (relative(project, chart) || '.').replaceAll(sep, '/').replaceAll(/['\\]/g, '\\$&')
  const release = getReleaseName(chart)
  const ifIngress = (code: string): string => (hasIngress ? code : '')
  return `import { join } from 'node:path'
import { scenarioTest } from 'kube-orrery/vitest'
${ifIngress(ROUTES_IMPORT)}
// This needs Helm on the PATH. See node_modules/kube-orrery/docs/guides/helm.md for traffic, faults and models.
const chart = join(import.meta.dirname, '${path}')
// Add the values that the chart needs, such as '--set', 'image.tag=1.0', or '--values' and a file.
const flags = ['--wait']
${formatOptions(needsCloud(chart), hasIngress)}

scenarioTest('${release} is installed, upgraded, restarted and rolled back', options, (t) => {
  const { cluster, helm, kubectl, eventually } = t
  helm(['install', '${release}', chart, ...flags])
  eventually('it is installed', (c) => c.release('${release}').ready)
${ifIngress(ROUTES_CHECK)}  helm(['upgrade', '${release}', chart, ...flags])
  eventually('it is upgraded', (c) => c.release('${release}').ready)

  // An upgrade to the same values may replace no pod. A restart shows whether a rollout can finish.
  const workloads = [...cluster.get('deployments'), ...cluster.get('statefulsets'), ...cluster.get('daemonsets')]
  for (const { kind, metadata, spec } of workloads) {
    const isInRelease = metadata.annotations?.['meta.helm.sh/release-name'] === '${release}'
    const isPaused = 'paused' in spec && spec.paused
    const isOnDelete = 'updateStrategy' in spec && spec.updateStrategy?.type === 'OnDelete'
    if (!isInRelease || isPaused || isOnDelete) continue
    kubectl(\`rollout restart \${kind}/\${metadata.name} -n \${metadata.namespace}\`)
  }
  eventually('it is restarted', (c) => c.release('${release}').ready, { within: '30m' })

  helm('rollback ${release} --wait')
  eventually('it is rolled back', (c) => c.release('${release}').ready)
})
`
}
