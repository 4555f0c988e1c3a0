/** The machines that only a user's own program starts. No built-in sample run has one. */
export const PROGRAM_MACHINES: readonly string[] = ['in-cluster-request', 'node-process']
