/** The shell scripts that stand in for the binaries of controller-runtime's envtest. */

import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { getErrorMessage } from '#actor-model/base/error-message'
import { quotePosix } from '#base/encoding/shell-words'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../../common/errors.ts'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { writeUnfilteredFile } from '../../output/files.ts'

/**
 * Marks a script as safe to overwrite. Changing this text would make the scripts of earlier versions unrecognizable.
 */
const SCRIPT_HEADER = '#!/bin/sh\n# Written by "orrery envtest".\n'

/** Answers `--help` without starting Node. envtest runs it before every start, to look for optional flags. */
const HELP_SCRIPT =
  'case "$1" in ""|-h|--help|--version) echo "A fake binary for envtest, from kube-orrery."; exit 0;; esac'

/** A stub of etcd that only passes envtest's health check. The simulated API server has its own storage. */
const ETCD_PROGRAM = `
const { hostname, port } = new URL(/--listen-client-urls[= ]([^ ,]+)/.exec(process.argv.join(" "))[1])
require("node:http").createServer(({ url }, response) => {
  if (url === "/health") response.end(JSON.stringify({ health: "true" }))
  else response.writeHead(501).end("This fake etcd from kube-orrery serves only /health.")
}).listen(port, hostname.replace(/[[\\]]/g, ""))
`

const KUBECTL_SCRIPT = `IFS=:
for directory in $PATH; do
  file=$directory/kubectl
  if [ -x "$file" ] && ! head -c 64 "$file" | grep -q "orrery envtest"; then exec "$file" "$@"; fi
done
echo "kubectl: not found in PATH; install it, or set TEST_ASSET_KUBECTL" >&2
exit 127`

type AssetOptions = Partial<Pick<ResolvedClusterOptions, 'nodes' | 'kubernetesVersion' | 'featureGates'>>

function buildScripts({ nodes, kubernetesVersion, featureGates = {} }: AssetOptions): Readonly<Record<string, string>> {
  const versionFlags = [
    ...(kubernetesVersion === undefined ? [] : [` --kube-version ${kubernetesVersion}`]),
    ...Object.entries(featureGates).map(([gate, value]) => ` --feature-gates ${gate}=${value}`),
  ].join('')
  const node = quotePosix(process.execPath)
  return {
    etcd: `${HELP_SCRIPT}\nexec ${node} -e ${quotePosix(ETCD_PROGRAM)} -- "$@"`,
    'kube-apiserver': `${HELP_SCRIPT}
nodes=\${ORRERY_NODES-${nodes ?? ''}}
if [ -n "$nodes" ]; then mode="--nodes $nodes --no-system-pods"; else mode=--api-only; fi
for flag; do shift; set -- "$@" "--apiserver-flag=$flag"; done
exec ${node} ${quotePosix(join(PACKAGE_ROOT, 'cli/orrery.js'))} serve $mode${versionFlags} $ORRERY_FLAGS "$@"`,
    kubectl: KUBECTL_SCRIPT,
  }
}

/**
 * Writes `etcd`, `kube-apiserver` and `kubectl` to a directory.
 *
 * @param options.nodes Runs a full cluster with this many nodes. Default: only the API.
 * @throws {InvalidInputError} When the directory is not writable, or has other files with these names.
 */
export function writeEnvtestAssets(directory: string, options: AssetOptions = {}): void {
  const scripts = Object.entries(buildScripts(options))
  try {
    for (const [name] of scripts)
      if (!isReplaceable(join(directory, name)))
        throw new Error(`refusing to overwrite ${name}, which orrery tools envtest did not write`)
    for (const [name, script] of scripts)
      writeUnfilteredFile(join(directory, name), `${SCRIPT_HEADER}${script}\n`, 0o755)
  } catch (error) {
    throw new InvalidInputError(`${directory}: ${getErrorMessage(error)}; choose another directory`)
  }
}

function isReplaceable(file: string): boolean {
  const stats = lstatSync(file, { throwIfNoEntry: false })
  return (
    stats === undefined ||
    (stats.isFile() && readFileSync(file).toString('utf8', 0, SCRIPT_HEADER.length) === SCRIPT_HEADER)
  )
}
