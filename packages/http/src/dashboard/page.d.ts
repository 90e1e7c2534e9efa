/** The dashboard's bundled assets, which `scripts/packing/page.mjs` builds from the folder `page`. */
export const script: string;
export const style: string;
