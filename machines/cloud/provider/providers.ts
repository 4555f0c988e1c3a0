import { awsProvider } from './aws.ts'
import { azureProvider } from './azure.ts'
import { gcpProvider } from './gcp.ts'

/**
 * The built-in cloud providers, by name. To change a part of one, spread it into a new object, and pass that as the
 * cluster option `cloud`.
 */
export const cloudProviders = { aws: awsProvider, gcp: gcpProvider, azure: azureProvider } as const
export type CloudProviderName = keyof typeof cloudProviders
