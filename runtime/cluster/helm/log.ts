/** Reads what the real Helm logs while it plans. */

/** A line of Helm 4, such as `level=WARN msg="this chart is deprecated"`, with any further attributes. */
const STRUCTURED_LINE = /^level=(\w+) msg="((?:[^"\\]|\\.)*)"(.*)$/
const SOURCE_POSITION = /^\w+\.go:\d+: /
const LEVEL = /^(?:warn|warning|info): /i
/** Helm logs a misspelt hook only as information, although it drops the object. */
const WARNING = /^warn(?:ing)?: |^info: (?:warning: |skipping unknown hook)/i
const ABOUT_MACHINE = /Kubernetes configuration file is|found symbolic link/
/** Helm logs this in every dry run of a chart with `crds/`, although we have installed those by then. */
const DRY_RUN_WARNING = /^.*one of its subcharts contains CRDs.*\r?\n?/m

/** Returns the log without what only our own dry run has caused. */
export const omitDryRunWarning = (stderr: string): string => stderr.replace(DRY_RUN_WARNING, '')

/** Returns the warnings about the chart or its values, without their levels and source positions. */
export function listChartWarnings(stderr: string): string[] {
  return stderr
    .split(/\r?\n/)
    .map((line) => line.replace(SOURCE_POSITION, '').replace(STRUCTURED_LINE, '$1: $2$3'))
    .filter((line) => WARNING.test(line) && !ABOUT_MACHINE.test(line))
    .map((line) => line.replace(LEVEL, '').replace(/^warning: /i, ''))
}
