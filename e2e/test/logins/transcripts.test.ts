// Tier: short
import { javascriptDriver } from '../../src/logins/transcripts/javascript.ts';
import { testTranscripts } from './transcript-tests.ts';

testTranscripts('JavaScript', async () => javascriptDriver());
