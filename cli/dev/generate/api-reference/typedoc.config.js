/**
 * Generates the API reference, one page per export. The machines have the statechart reference instead.
 * `render.ts` adds the output folder and the plugins.
 */
export default {
  name: 'API reference',
  entryPoints: [
    'machines/index.ts',
    'machines/testing.ts',
    'machines/diagrams.ts',
    'cli/library/vitest/index.ts',
    'cli/library/node-test.ts',
    'cli/library/node.ts',
    'runtime/index.ts',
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
