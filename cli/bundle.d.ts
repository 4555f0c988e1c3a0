import type { InlineConfig } from 'vite'

export declare function bundled(root: string, outDir: string, more?: Readonly<Record<string, string>>): InlineConfig
export declare function packaged(root: string, outDir: string, entries: Readonly<Record<string, string>>): InlineConfig
