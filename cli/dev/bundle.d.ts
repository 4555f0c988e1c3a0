import type { InlineConfig } from 'vite'

export declare function createNodeBuildConfig(
  root: string,
  outDir: string,
  entries: Readonly<Record<string, string>>,
): InlineConfig
