# frozen_string_literal: true

module Holdfast
  module Logins
    # What a browser keeps about one scope's login, in its session and in the gem's own cookie.
    class SessionState
      # For a session without `expire_after`, which Rails would accept for ever.
      DEFAULT_IDLE_S = 30 * 86_400
      # Where a login redirects to.
      LOCATION_KEY = /return_to\z/

      def initialize(request, scope)
        @request = request
        @scope = scope
        @noted = {}
      end

      def idle = [(@request.session_options[:expire_after] || DEFAULT_IDLE_S).to_i, *@scope.timeout].min
      def read(user) = Login.restore(session[@scope.field], user, session[@scope.required_field])
      def read_cookie(user) = Login.restore(JSON.parse(cookies.encrypted[@scope.cookie_name] || '[]'), user)
      def remembered? = cookies[@scope.cookie_name].present? || @scope.remembered?(@request)

      def write(login)
        stored = session[@scope.field]
        set_option(:renew, true) if (login.secrets - Array(stored).flatten).any?
        { @scope.field => login.dump, @scope.required_field => login.dump_required }.each do |key, value|
          next if session[key] == value

          value ? session[key] = value : session.delete(key)
        end
      end

      # An impersonation from another scope ends with the session, which alone says what it requires.
      def write_cookie(login)
        return delete_cookies if login.across_scopes?

        expires = [login.claims.last.ttl_ms / 1000, idle].max.seconds.from_now
        value = JSON.generate(login.unconfirmed.dump)
        cookies.encrypted[@scope.cookie_name] = @scope.cookie_options.merge(value:, expires:, httponly: true)
      end

      def delete
        @scope.session_keys.each { |key| session.delete(key) }
        cookies.delete(@scope.cookie_name, @scope.cookie_options)
      end

      def delete_cookies
        cookies.delete(@scope.cookie_name, @scope.cookie_options)
        @scope.forget_cookie(@request)
      end

      # Other scopes keep their logins, and a form that is already open keeps its CSRF token.
      def empty(*more_keys)
        replace(session.to_hash.slice('_csrf_token', *keys_of_other_scopes, *more_keys))
        set_option(:renew, true)
        delete_cookies
      end

      # Notes what the session of an impersonation holds.
      def note_contents = @noted = copy(session.to_hash)

      # If the application has emptied the session in this request, all that it holds now is new.
      def notice_reset = (@noted = {} if session[@scope.field].nil?)

      # Deletes what was noted, except for logins. What this request has changed stays.
      def drop_noted
        all = session.to_hash
        needed = ['_csrf_token', 'flash', *@scope.login_keys, *keys_of_other_scopes, *all.keys.grep(LOCATION_KEY)]
        replace(changes(all, @noted).merge(all.slice(*needed)))
      end

      # Whether the session has an impersonation in another scope that requires a login in this one.
      def required_elsewhere?
        Logins.settings.scopes.any? { |other| other.stored_login(session).required.assoc(@scope.name) }
      end

      # Deletes the cookie of a session that holds nothing. A shared cache could give a new one to other visitors.
      def drop_if_empty
        # Rails stores a new CSRF token only when it saves the session.
        @request.try(:commit_csrf_token)
        return unless (session.keys - ['session_id']).empty?

        set_option(:skip, true)
        options = Rails.configuration.session_options
        cookies.delete(options[:key] || '_session_id', options.slice(:path, :domain, :secure))
      end

      # The rest of the request sees an empty session, and the stored one stays as it was.
      def discard
        session.clear
        set_option(:skip, true)
        set_option(:renew, false)
      end

      private

      def session = @request.session
      def cookies = @request.cookie_jar
      def keys_of_other_scopes = Logins.settings.scopes.flat_map(&:session_keys) - @scope.session_keys
      def copy(value) = value.is_a?(Hash) ? value.transform_values { |inner| copy(inner) } : value

      def changes(now, before)
        now.reject { |key, value| before[key] == value }.to_h do |key, value|
          [key, [value, before[key]].all?(Hash) ? changes(value, before[key]) : value]
        end
      end

      def replace(contents)
        session.clear
        session.update(contents)
      end

      def set_option(name, value)
        # Controller tests have frozen options.
        @request.session_options[name] = value unless @request.session_options.frozen?
      end
    end
  end
end
