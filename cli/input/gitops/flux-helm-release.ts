/** Renders a Flux HelmRelease, as helm-controller does. */
import { createHash } from 'node:crypto'
import { join, posix } from 'node:path'
import * as v from 'valibot'
import { InvalidInputError } from '../../common/errors.ts'
import { UnavailableSourceError } from '../../common/run-tool.ts'
import { buildOverlay } from '../kustomize.ts'
import { type Release, type RemoteChart, renderLocalChart, renderRemoteChart } from './charts.ts'
import { anyObjectSchema, listOf, optional, patchSchema, readSpec, scalarSchema } from './definitions.ts'
import {
  findReferencedObject,
  findSourcePath,
  getReferenceId,
  readData,
  referenceSchema,
  sourceSchema,
} from './flux-sources.ts'
import { type RepositoryPath, readRepositoryFile } from './repository.ts'
import { describeUnknownValues, UNKNOWN_VALUE } from './substitute.ts'
import type { Definition, RenderContext, Renderer } from './types.ts'

const chartSchema = v.object({
  chart: v.string(),
  version: v.nullish(scalarSchema, '*'),
  sourceRef: referenceSchema,
  valuesFiles: listOf(v.string()),
})
const specSchema = v.object({
  chart: optional(v.object({ spec: chartSchema })),
  chartRef: optional(referenceSchema),
  kubeConfig: optional(v.unknown()),
  dependsOn: listOf(v.omit(referenceSchema, ['kind'])),
  releaseName: optional(v.string()),
  targetNamespace: optional(v.string()),
  install: optional(v.object({ createNamespace: optional(v.boolean()) })),
  values: v.nullish(anyObjectSchema, {}),
  valuesFrom: listOf(
    v.object({
      kind: v.string(),
      name: v.string(),
      valuesKey: v.nullish(v.string(), 'values.yaml'),
      targetPath: optional(v.string()),
      optional: optional(v.boolean()),
    }),
  ),
  postRenderers: listOf(
    v.object({ kustomize: optional(v.object({ patches: listOf(patchSchema), images: listOf(anyObjectSchema) })) }),
  ),
})
type Spec = v.InferOutput<typeof specSchema>
type Chart = RemoteChart | (RepositoryPath & { readonly valuesFiles: readonly string[] })

const MAX_RELEASE_NAME_LENGTH = 53

function resolveChartSpec(spec: v.InferOutput<typeof chartSchema>, from: Definition, context: RenderContext): Chart {
  const { chart, version, sourceRef, valuesFiles } = spec
  if (sourceRef.kind !== 'HelmRepository') return { ...findSourcePath(sourceRef, chart, from, context), valuesFiles }
  if (valuesFiles.some((file) => posix.normalize(file) !== 'values.yaml'))
    throw new UnavailableSourceError('valuesFiles inside a chart archive are not supported')
  const source = findReferencedObject(sourceRef, from, context)
  return { repository: source && readSpec(source, sourceSchema).url, name: chart, version }
}

function findChart(application: Definition, context: RenderContext): Chart {
  const { chart, chartRef, kubeConfig } = readSpec(application, specSchema)
  if (kubeConfig !== undefined) throw new UnavailableSourceError('it deploys to another cluster')
  if (chart !== undefined) return resolveChartSpec(chart.spec, application, context)
  if (chartRef === undefined) throw new InvalidInputError('spec.chart or spec.chartRef is missing')
  if (chartRef.kind === 'ExternalArtifact')
    return { ...findSourcePath(chartRef, '.', application, context), valuesFiles: [] }
  const source = findReferencedObject(chartRef, application, context)
  if (source === undefined)
    throw new UnavailableSourceError(`its source ${getReferenceId(chartRef, application)} is not in your manifests`)
  if (chartRef.kind === 'HelmChart') return resolveChartSpec(readSpec(source, chartSchema), source, context)
  const { url, ref } = readSpec(source, sourceSchema)
  const version = ref.semver ?? ref.tag ?? ref.digest ?? '*'
  return { repository: posix.dirname(url), name: posix.basename(url), version }
}

function getReleaseName({ releaseName, targetNamespace }: Spec, application: Definition): string {
  const name = releaseName ?? [targetNamespace, application.name].filter(Boolean).join('-')
  if (name.length <= MAX_RELEASE_NAME_LENGTH) return name
  return `${name.slice(0, 40)}-${createHash('sha256').update(name).digest('hex').slice(0, 12)}`
}

function readValues({ valuesFrom, values: inline }: Spec, application: Definition, context: RenderContext) {
  const values: string[] = []
  const set: string[] = []
  const setString: string[] = []
  const unknownValues: string[] = []
  let lacksSource = false
  for (const reference of valuesFrom) {
    const { valuesKey, targetPath } = reference
    const source = findReferencedObject(reference, application, context)
    const data = source && readData(source)
    const place = `${valuesKey} of ${getReferenceId(reference, application)}`
    if (!data?.has(valuesKey) && reference.optional) continue
    if (data?.has(valuesKey) === false) throw new InvalidInputError(`spec.valuesFrom: there is no key ${place}`)
    const value = data?.get(valuesKey)
    if (value === undefined) unknownValues.push(place)
    if (source === undefined) lacksSource = true
    const quoted = /^(["'])(.*)\1$/s.exec(value ?? '')?.[2]
    if (targetPath !== undefined && quoted !== undefined) setString.push(`${targetPath}=${quoted}`)
    else if (targetPath !== undefined) set.push(`${targetPath}=${value ?? UNKNOWN_VALUE}`)
    else if (value !== undefined) values.push(value)
  }
  return { values: [...values, JSON.stringify(inline)], set, setString, unknownValues, lacksSource }
}

function renderRelease(chart: Chart, release: Release, application: Definition, context: RenderContext) {
  if (!('path' in chart)) return renderRemoteChart(chart, release, application, context)
  const files = chart.valuesFiles.map((file) => readRepositoryFile(chart.root, join(chart.root, file)))
  return renderLocalChart(chart, { ...release, values: [...files, ...release.values] }, context)
}

function listPaths(application: Definition, context: RenderContext): string[] {
  const chart = findChart(application, context)
  return 'path' in chart ? [chart.path, ...chart.valuesFiles.map((file) => join(chart.root, file))] : []
}

export const fluxHelmRelease: Renderer = {
  listPaths,

  listPrerequisites(application) {
    const { chart, chartRef, dependsOn, valuesFrom } = readSpec(application, specSchema)
    const dependencies = dependsOn.map((each) => ({ ...each, kind: 'HelmRelease' }))
    return [chart?.spec.sourceRef ?? chartRef ?? [], dependencies, valuesFrom]
      .flat()
      .map((each) => getReferenceId(each, application))
  },

  render(application, context) {
    const spec = readSpec(application, specSchema)
    const namespace = spec.targetNamespace ?? application.namespace
    const { unknownValues, lacksSource, ...values } = readValues(spec, application, context)
    const release = { name: getReleaseName(spec, application), namespace, ...values }
    const chart = findChart(application, context)
    try {
      const texts = spec.postRenderers.reduce(
        (input, { kustomize: settings = {} }) =>
          buildOverlay({ root: '.', texts: input, settings }, application, context.profile, context.options),
        renderRelease(chart, release, application, context),
      )
      const namespaces = spec.install?.createNamespace ? [namespace] : []
      const assumedSources = 'path' in chart ? chart.assumedSources : []
      return { texts, paths: listPaths(application, context), namespaces, unknownValues, lacksSource, assumedSources }
    } catch (error) {
      if (
        unknownValues.length === 0 ||
        !(error instanceof InvalidInputError) ||
        error instanceof UnavailableSourceError
      )
        throw error
      throw new UnavailableSourceError(
        `its chart does not render without ${describeUnknownValues({ unknownValues, lacksSource })}`,
      )
    }
  },
}
