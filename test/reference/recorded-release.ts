/** The cluster options of every recording that does not name its own release. */
export const RECORDED_RELEASE = { kubernetesVersion: '1.32' } as const
