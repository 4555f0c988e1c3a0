export declare function collectNotices(files: readonly string[]): string[]
