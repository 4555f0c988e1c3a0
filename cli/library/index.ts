/** `kube-orrery` in Node.js, where kubectl command lines can read files. */
import { enableKubectlFiles } from '../input/kubectl-files.ts'

enableKubectlFiles()

export * from '#machines/index'
