export declare function buildRuntime(): Promise<{ readonly code: string }>
