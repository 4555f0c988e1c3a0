/** How a kubectl command line reads the files that it names. */

import type { KubectlFile } from '#protocol/kubectl'

/** What is read of a directory: every file, only the manifests, or the output of kustomize. */
export type PathUse = 'data' | 'manifests' | 'kustomization'

/** Returns undefined if the path does not exist. */
export type FileReader = (path: string, use: PathUse) => KubectlFile | undefined

let readHostFile: FileReader | undefined

/** Lets command lines name files. The simulation has no I/O, so the entry points that run on Node.js call this. */
export function setKubectlFileReader(reader: FileReader): void {
  readHostFile = reader
}

export const findKubectlFileReader = (): FileReader | undefined => readHostFile
