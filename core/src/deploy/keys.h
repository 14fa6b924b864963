/* Key files: keys.c reads them, and keygen.c writes them. */
#pragma once

#include "deploy/deploy.h"

#define KEY_PATH_MAX 512

struct key_file {
    char public_key[DEPLOY_KEY_TEXT], secret_key[DEPLOY_KEY_TEXT];
};

qrt_status key_file_read(const char *path, struct key_file *k, struct error *e);
/* keys/NAME.key beside the cluster file `path`; for an empty name, that directory. */
qrt_status key_file_path(const char *path, const char *name, char out[KEY_PATH_MAX], struct error *e);
