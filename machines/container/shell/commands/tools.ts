/** The tools of the simulated shell, by name. */
import { awkTool } from './awk.ts'
import { chmodTool } from './chmod.ts'
import { curlTool } from './curl.ts'
import { dateTool } from './date.ts'
import { ddTool } from './dd.ts'
import { dnsTools } from './dns-clients.ts'
import { fileTools } from './files.ts'
import { generatorTools } from './generators.ts'
import { grepTools } from './grep.ts'
import { headAndTailTools } from './head-tail.ts'
import { identityTools } from './identity.ts'
import { listingTools } from './listing.ts'
import { ncTool } from './netcat.ts'
import { printTools } from './print.ts'
import { sedTool } from './sed.ts'
import { sortTool } from './sort.ts'
import { systemTools } from './system.ts'
import { tarTool } from './tar.ts'
import { expressionTools } from './test.ts'
import { textTools } from './text.ts'
import { timeoutTool } from './timeout.ts'
import { defineTool, type Tools } from './tool.ts'
import { wgetTool } from './wget.ts'

export const SHELL_TOOLS: Tools = {
  ...dnsTools,
  ...expressionTools,
  ...fileTools,
  ...generatorTools,
  ...grepTools,
  ...headAndTailTools,
  ...identityTools,
  ...listingTools,
  ...printTools,
  ...systemTools,
  ...textTools,
  awk: awkTool,
  chmod: chmodTool,
  curl: curlTool,
  date: dateTool,
  dd: ddTool,
  nc: ncTool,
  sed: sedTool,
  sort: sortTool,
  tar: tarTool,
  timeout: timeoutTool,
  wget: wgetTool,
  true: defineTool({ options: {}, optionPosition: 'nowhere', run: () => 0 }),
  false: defineTool({ options: {}, optionPosition: 'nowhere', run: () => 1 }),
}
