// The script of the extension pg_tle: the functions that install Trusted Language Extensions and
// register hooks, with the names and arguments that pg_tle gives them.
//
// They run with their caller's rights. The schema, the table of hooks and all scripts belong to
// pgtle_admin, so only its members can change them.
#include "writer-node/catalog/builtin_extensions.h"

namespace borealis::catalog {

const std::string_view kPgTleScript = R"script(
DO $$ BEGIN
  IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'pgtle_admin') THEN
    CREATE ROLE pgtle_admin NOLOGIN;
  END IF;
END $$;
ALTER SCHEMA pgtle OWNER TO pgtle_admin;
GRANT USAGE ON SCHEMA pgtle TO PUBLIC;

CREATE TYPE pg_tle_features AS ENUM ('passcheck', 'clientauth');
CREATE TYPE password_types AS ENUM
  ('PASSWORD_TYPE_PLAINTEXT', 'PASSWORD_TYPE_MD5', 'PASSWORD_TYPE_SCRAM_SHA_256');
CREATE TYPE clientauth_port_subset AS (noblock boolean, remote_host text, remote_hostname text,
  remote_hostname_resolv integer, remote_hostname_errcode integer, database_name text,
  user_name text, application_name text);
CREATE TABLE feature_info (feature pg_tle_features, schema_name text, proname text,
  obj_identity text NOT NULL, PRIMARY KEY (feature, schema_name, proname));
ALTER TABLE feature_info OWNER TO pgtle_admin;
SELECT pg_extension_config_dump('pgtle.feature_info', '');

CREATE FUNCTION file_exists(file text) RETURNS boolean
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT EXISTS (SELECT FROM pg_proc WHERE proname = file AND pronamespace = 'pgtle'::regnamespace)
$$;

CREATE FUNCTION check_names(VARIADIC names text[]) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE name text;
BEGIN
  IF NOT pg_has_role('pgtle_admin', 'USAGE') THEN
    RAISE insufficient_privilege USING MESSAGE = 'must be a member of pgtle_admin';
  END IF;
  FOREACH name IN ARRAY names LOOP
    IF name IS NULL OR name !~ '^[A-Za-z0-9_@.+-]+$' OR name ~ '--|^-|-$' THEN
      RAISE invalid_parameter_value USING
        MESSAGE = format('invalid extension name or version: %L', name);
    END IF;
  END LOOP;
END $$;

CREATE FUNCTION write_file(file text, contents text) RETURNS void
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF octet_length(file) > 63 THEN
    RAISE name_too_long USING MESSAGE = format('"%s" is longer than 63 bytes', file);
  END IF;
  EXECUTE format('CREATE OR REPLACE FUNCTION pgtle.%I() RETURNS text LANGUAGE sql AS %L',
                 file, format('SELECT %L', contents));
  EXECUTE format('ALTER FUNCTION pgtle.%I() OWNER TO pgtle_admin', file);
END $$;

CREATE FUNCTION add_script(file text, contents text) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF contents IS NULL THEN
    RAISE null_value_not_allowed USING MESSAGE = '"ext" is a required argument';
  ELSIF pgtle.file_exists(file) THEN
    RAISE duplicate_object USING MESSAGE = format('script "%s" is already installed', file);
  END IF;
  PERFORM pgtle.write_file(file, contents);
  RETURN true;
END $$;

CREATE FUNCTION read_control(name text) RETURNS text
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
DECLARE contents text;
BEGIN
  IF NOT pgtle.file_exists(name || '.control') THEN
    RAISE undefined_object USING MESSAGE = format('extension "%s" is not installed', name);
  END IF;
  EXECUTE format('SELECT pgtle.%I()', name || '.control') INTO contents;
  RETURN contents;
END $$;

CREATE FUNCTION control_value(name text, key text) RETURNS text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT replace(substring(E'\n' || pgtle.read_control(name)
                           FROM E'\n' || key || ' = E?''((?:[^'']|'''')*)'''), '''''', '''')
$$;

-- Scripts that install a version have no source.
CREATE FUNCTION scripts(name text, OUT file text, OUT source text, OUT target text)
RETURNS SETOF record LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT proname, CASE WHEN cardinality(parts) = 3 THEN parts[2] END, parts[cardinality(parts)]
  FROM pg_proc, string_to_array(left(proname, -4), '--') AS parts
  WHERE pronamespace = 'pgtle'::regnamespace AND proname LIKE '%--%.sql' AND parts[1] = name
$$;

CREATE FUNCTION install_extension(name text, version text, description text, ext text,
  requires text[] DEFAULT NULL, schema text DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM pgtle.check_names(VARIADIC ARRAY[name, version] || requires);
  IF EXISTS (SELECT FROM pg_available_extensions e WHERE e.name = install_extension.name) THEN
    RAISE duplicate_object USING MESSAGE = format('extension "%s" is built in', name);
  END IF;
  PERFORM pgtle.add_script(format('%s--%s.sql', name, version), ext);
  PERFORM pgtle.write_file(name || '.control', format(
    E'default_version = %L\nrequires = %L\n%scomment = %L\n', version,
    array_to_string(array_remove(requires, 'pg_tle') || 'pg_tle'::text, ','),
    'schema = ' || quote_literal(schema) || E'\n', coalesce(description, '')));
  RETURN true;
END $$;

CREATE FUNCTION install_extension_version_sql(name text, version text, ext text) RETURNS boolean
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
  SELECT pgtle.check_names(name, version), pgtle.read_control(name);
  SELECT pgtle.add_script(format('%s--%s.sql', name, version), ext);
$$;

CREATE FUNCTION install_update_path(name text, fromvers text, tovers text, ext text)
RETURNS boolean LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
  SELECT pgtle.check_names(name, fromvers, tovers), pgtle.read_control(name);
  SELECT pgtle.add_script(format('%s--%s--%s.sql', name, fromvers, tovers), ext);
$$;

CREATE FUNCTION set_default_version(name text, version text) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  PERFORM pgtle.check_names(name, version);
  IF NOT EXISTS (SELECT FROM pgtle.scripts(name) WHERE target = version) THEN
    RAISE invalid_parameter_value USING MESSAGE = 'extension and version do not exist';
  END IF;
  PERFORM pgtle.write_file(name || '.control', regexp_replace(pgtle.read_control(name),
    'default_version = ''[^'']*''', format('default_version = %L', version)));
  RETURN true;
END $$;

CREATE FUNCTION uninstall_extension(extname text) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE file text;
BEGIN
  PERFORM pgtle.check_names(extname), pgtle.read_control(extname);
  IF EXISTS (SELECT FROM pg_extension e WHERE e.extname = uninstall_extension.extname) THEN
    RAISE dependent_objects_still_exist USING HINT = 'Run DROP EXTENSION first.',
      MESSAGE = format('cannot uninstall extension "%s" because it is in use', extname);
  END IF;
  FOR file IN SELECT s.file FROM pgtle.scripts(extname) s UNION SELECT extname || '.control' LOOP
    EXECUTE format('DROP FUNCTION pgtle.%I()', file);
  END LOOP;
  RETURN true;
END $$;

CREATE FUNCTION uninstall_extension(extname text, version text) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE file text;
BEGIN
  PERFORM pgtle.check_names(extname, version);
  IF NOT EXISTS (SELECT FROM pgtle.scripts(extname) WHERE target = version) THEN
    RAISE undefined_object USING
      MESSAGE = format('version %s of extension "%s" is not installed', version, extname);
  ELSIF NOT EXISTS (SELECT FROM pgtle.scripts(extname) WHERE target <> version) THEN
    RETURN pgtle.uninstall_extension(extname);
  ELSIF version = pgtle.control_value(extname, 'default_version') THEN
    RAISE object_not_in_prerequisite_state USING HINT = 'Call set_default_version first.',
      MESSAGE = format('cannot uninstall the default version of extension "%s"', extname);
  END IF;
  FOR file IN SELECT s.file FROM pgtle.scripts(extname) s WHERE version IN (source, target) LOOP
    EXECUTE format('DROP FUNCTION pgtle.%I()', file);
  END LOOP;
  RETURN true;
END $$;

CREATE FUNCTION uninstall_extension_if_exists(extname text) RETURNS boolean
LANGUAGE sql STRICT SET search_path = pg_catalog, pg_temp AS $$
  SELECT pgtle.file_exists(extname || '.control') AND pgtle.uninstall_extension(extname)
$$;

CREATE FUNCTION uninstall_update_path_if_exists(extname text, fromvers text, tovers text)
RETURNS boolean LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE file text := format('%s--%s--%s.sql', extname, fromvers, tovers);
BEGIN
  PERFORM pgtle.check_names(extname, fromvers, tovers);
  IF NOT pgtle.file_exists(file) THEN RETURN false; END IF;
  EXECUTE format('DROP FUNCTION pgtle.%I()', file);
  RETURN true;
END $$;

CREATE FUNCTION uninstall_update_path(extname text, fromvers text, tovers text) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF pgtle.uninstall_update_path_if_exists(extname, fromvers, tovers) THEN RETURN true; END IF;
  RAISE undefined_object USING MESSAGE =
    format('extension "%s" has no update path from %s to %s', extname, fromvers, tovers);
END $$;

CREATE FUNCTION available_extensions(OUT name name, OUT default_version text, OUT comment text)
RETURNS SETOF record LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT n, pgtle.control_value(n, 'default_version'), pgtle.control_value(n, 'comment')
  FROM (SELECT left(proname, -8) AS n FROM pg_proc
        WHERE pronamespace = 'pgtle'::regnamespace AND proname LIKE '%.control' ORDER BY 1) e
$$;

CREATE FUNCTION available_extension_versions(OUT name name, OUT version text,
  OUT superuser boolean, OUT trusted boolean, OUT relocatable boolean, OUT schema name,
  OUT requires name[], OUT comment text)
RETURNS SETOF record LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
  SELECT e.name, v.target, false, false, false, pgtle.control_value(e.name, 'schema'),
         string_to_array(pgtle.control_value(e.name, 'requires'), ',')::name[], e.comment
  FROM pgtle.available_extensions() e,
       LATERAL (SELECT DISTINCT target FROM pgtle.scripts(e.name)) v ORDER BY 1, 2
$$;

CREATE FUNCTION extension_update_paths(name name, OUT source text, OUT target text, OUT path text)
RETURNS SETOF record LANGUAGE sql STABLE STRICT SET search_path = pg_catalog, pg_temp AS $$
  WITH RECURSIVE steps AS (SELECT * FROM pgtle.scripts(name)),
  versions(v) AS (SELECT target FROM steps UNION SELECT source FROM steps WHERE source IS NOT NULL),
  ways(way) AS (
    SELECT ARRAY[v] FROM versions UNION ALL
    SELECT way || target FROM ways JOIN steps ON source = way[cardinality(way)]
    WHERE target <> ALL (way))
  SELECT a.v, b.v, (SELECT array_to_string(way, '--') FROM ways
                    WHERE way[1] = a.v AND way[cardinality(way)] = b.v
                    ORDER BY cardinality(way) LIMIT 1)
  FROM versions a JOIN versions b ON a.v <> b.v ORDER BY 1, 2
$$;

CREATE FUNCTION register_feature_if_not_exists(proc regproc, feature pg_tle_features)
RETURNS boolean LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  wanted text := CASE feature
    WHEN 'passcheck' THEN 'text,text,pgtle.password_types,timestamp with time zone,boolean'
    ELSE 'pgtle.clientauth_port_subset,integer' END;
BEGIN
  IF proc::regprocedure::text NOT LIKE '%(' || wanted || ')' THEN
    RAISE invalid_function_definition USING
      MESSAGE = format('a %s hook must take (%s)', feature, wanted);
  END IF;
  INSERT INTO pgtle.feature_info
  SELECT feature, pronamespace::regnamespace::text, proname, proc::regprocedure::text
  FROM pg_proc WHERE oid = proc ON CONFLICT DO NOTHING;
  RETURN FOUND;
END $$;

CREATE FUNCTION register_feature(proc regproc, feature pg_tle_features) RETURNS void
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT pgtle.register_feature_if_not_exists(proc, feature) THEN
    RAISE duplicate_object USING MESSAGE = format('%s is already a %s hook', proc, feature);
  END IF;
END $$;

CREATE FUNCTION unregister_feature_if_exists(proc regproc, feature pg_tle_features)
RETURNS boolean LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  DELETE FROM pgtle.feature_info f
  WHERE f.feature = unregister_feature_if_exists.feature
    AND obj_identity = proc::regprocedure::text;
  RETURN FOUND;
END $$;

CREATE FUNCTION unregister_feature(proc regproc, feature pg_tle_features) RETURNS void
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT pgtle.unregister_feature_if_exists(proc, feature) THEN
    RAISE no_data_found USING MESSAGE = format('%s is not a %s hook', proc, feature);
  END IF;
END $$;
)script";

}  // namespace borealis::catalog
