/** Reads the sources of a chart and its subcharts, packed or not. */

import { basename, posix, relative, sep } from 'node:path'
import { memoizeByText } from '#base/collections/memoize'
import { listFileCredentials } from '#runtime/inspection/redaction/credential-values'
import { listFolder } from '../common/confine.ts'
import { readDecodedFile, requireTextWithinLimits } from '../common/encoding.ts'
import { visitArchive } from './chart-schemas.ts'

export const CHART_SOURCE_FILE = /\.(ya?ml|tpl)$/

/**
 * Maps paths such as `charts/web/values.yaml` to their texts.
 *
 * @param root The folder that the user named, which the chart's links must not leave.
 */
export function readChartFiles(chart: string, root: string): ReadonlyMap<string, string> {
  const texts = new Map<string, string>()
  for (const file of listFolder(chart, root).files) {
    const path = relative(chart, file).split(sep).join('/')
    if (CHART_SOURCE_FILE.test(path)) texts.set(path, readDecodedFile(file))
    if (!file.endsWith('.tgz')) continue
    visitArchive(file, (content, entry) => {
      // An archive has one folder, which is named after its chart.
      const unpacked = file === chart ? entry.replace(/^[^/]*\//, '') : posix.join(posix.dirname(path), entry)
      if (CHART_SOURCE_FILE.test(entry)) texts.set(unpacked, content.toString())
    })
  }
  return texts
}

/** Lists the credentials in each `values.yaml` among the files of a chart, and in the archives among them. */
export function listDefaultCredentials(files: readonly string[]): string[] {
  const texts = files.filter(isDefaultsFile).map(readDecodedFile)
  for (const archive of files.filter((file) => file.endsWith('.tgz')))
    visitArchive(archive, (content, entry) => {
      if (isDefaultsFile(entry)) texts.push(requireTextWithinLimits(`${archive}: ${entry}`, content.toString()))
    })
  return texts.flatMap(listChartCredentials)
}

const DEFAULTS_CACHE_BYTES = 8 * 2 ** 20
const listChartCredentials = memoizeByText((text) => listFileCredentials(text, 'chart'), DEFAULTS_CACHE_BYTES)

const isDefaultsFile = (path: string): boolean => basename(path) === 'values.yaml'
