/**
 * Generates the API reference, one page per export. The machines have the statechart reference instead.
 * `render.ts` adds the output folder and the plugins.
 */
export default {
  name: 'API reference',
  entryPoints: [
    'runtime/public-api/index.ts',
    'runtime/public-api/testing.ts',
    'runtime/public-api/diagrams.ts',
    'cli/public-api/vitest/index.ts',
    'cli/public-api/vitest-pool.ts',
    'cli/public-api/node-test.ts',
    'cli/public-api/node.ts',
    'runtime/public-api/runtime.ts',
  ].map((file) => `../../../../${file}`),
  tsconfig: '../../../../tsconfig.build.json',
  router: 'member',
  readme: 'none',
  skipErrorChecking: true,
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  maxTypeConversionDepth: 7,
  preservedTypeAnnotationTags: ['@throws'],
  validation: false,
  treatWarningsAsErrors: true,
  logLevel: 'Warn',
  hidePageHeader: true,
  sort: ['source-order'],
  sortEntryPoints: false,
  indexFormat: 'table',
  groupOrder: ['Functions', 'Classes', 'Properties', 'Methods', '*'],
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true },
}
