/** Of this software, as its packages carry it. */
export const version = '0.2.0';
