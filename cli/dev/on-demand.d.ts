export declare function parseOnDemandImports(code: string): { path: string; names: string[] }[]
