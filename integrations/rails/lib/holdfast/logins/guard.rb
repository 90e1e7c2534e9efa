# frozen_string_literal: true

module Holdfast
  module Logins
    # The login of one scope in one request. A controller gets it from `holdfast_logins`.
    class Guard
      # Controller tests keep their environment between requests, except for keys that begin like these.
      ENV_KEY = 'rack.request.holdfast_logins'
      FAILURE_KEY = 'rack.request.holdfast_failure'
      RECENT_S = 600
      # For a session without `expire_after`, which Rails would accept for ever.
      DEFAULT_IDLE_S = 30 * 86_400

      def self.of(env, name)
        scope = Logins.settings.scope(name)
        guard = (env[ENV_KEY] ||= {})[scope.name] ||= new(ActionDispatch::Request.new(env), scope)
        guard.tap(&:check_once)
      end

      def initialize(request, scope)
        @request = request
        @scope = scope
        @records = scope.records
      end

      # The user's devices, oldest first.
      def devices = @records.devices(login.user, login)

      # Returns false if the user has no such device.
      def end_device(id)
        require_recent
        refuse_running unless @records.check(login)
        @records.end_device(login, id).tap { leave if id == @records.id_of(login) }
      end

      # Also ends all copies of this device's cookies. Returns the number of other devices.
      def end_other_devices
        require_recent
        keep_only_this_device
      end

      # Allows ending devices for ten minutes. Call it after checking the user's password.
      def confirm = keep(login.confirmed)

      # Call it before the login of a program that returns its cookies. The limit on devices does not count it.
      def mark_as_machine
        @is_machine = true
        nil
      end

      # Records a login, by default that of the user whom the application has just put into the session.
      def start(user = nil, remember_for: nil)
        raise failure if failed?

        failing do
          id = user ? Login.user_id(user) : @scope.user_in(session)
          raise ConfigurationError, "Set session[:#{@scope.session_keys.first}] before calling start." unless id

          remember_for ||= @remembering&.[](id)
          idle = [session_idle, remember_for.to_i].max
          keep(@records.start(@login || @ended, id, idle, agent: @request.user_agent, address:, machine: @is_machine))
          write_cookie if remember_for
        end
      end

      # Logs in a user whose "remember me" cookie the application has verified. Returns false if the device has ended.
      def resume(user)
        return false if failed?
        return true if user?(user) && @scope.logged_in?(session)

        remembered = Login.restore(read_cookie, failing { Login.user_id(user) })
        unless check(remembered)
          # The session is a guest's, and may hold the CSRF token of a form that is half rendered.
          delete_cookies
          return false
        end
        @scope.resume(session, user)
        write_cookie if @login.secrets.any?
        true
      end

      # Ends this device's login at once. Otherwise that happens after a request that removes it from the session.
      def log_out
        # If the login had already ended, then logging in again must not carry a running request past that deletion.
        @ended = @login if @login && !@records.finish(@login)
        @login = nil
        @scope.session_keys.each { |key| session.delete(key) }
        cookies.delete(@scope.cookie_name, @scope.cookie_options)
        nil
      end

      # The remaining public methods are for the gem's hooks.

      def failed? = !failure.nil?
      def user?(user) = @login&.user == Login.user_id(user)
      def inspect = "#<#{self.class} #{@scope.name}>"

      def check_once
        return if @is_checked

        @is_checked = true
        user = failing { @scope.user_in(session) }
        admit(user) if user
      end

      # Whether the session's login of this user is valid. Otherwise it is refused.
      def admit(user)
        return true if user?(user) || check(Login.restore(session[@scope.field], Login.user_id(user)))

        refuse
        false
      end

      # The framework has rejected the session's user, as after a change of the password.
      def drop
        @login = nil
      end

      def remember(user, duration)
        @remembering = { Login.user_id(user) => duration }
        return unless user?(user)

        keep(failing { @records.prolong(@login, duration) })
        write_cookie
      end

      def keep_only_this_device
        keep(@records.renew(login) || refuse_running)
        write_cookie if cookies[@scope.cookie_name] || @scope.remembered?(@request)
        @records.end_others(@login)
      end

      # Follows what the application has done to the session, as by `reset_session`.
      def settle
        return if @login.nil? || @request.session_options[:skip]

        if !@scope.logged_in?(session)
          log_out unless @scope.remembered?(@request)
        elsif session[@scope.field].nil? && @scope.user_in(session) == @login.user
          keep(@login)
        end
      end

      private

      def session = @request.session
      def failure = @request.env[FAILURE_KEY]
      def cookies = @request.cookie_jar
      def login = @login || raise(failure || NotLoggedInError.new('The request has no login.'))
      def session_idle = (@request.session_options[:expire_after] || DEFAULT_IDLE_S).to_i

      def address
        @request.remote_ip
      rescue ActionDispatch::RemoteIp::IpSpoofAttackError, ArgumentError
        ''
      end

      def set_session_option(name, value)
        # Controller tests have frozen options.
        @request.session_options[name] = value unless @request.session_options.frozen?
      end

      def check(claimed)
        checked = failing { @records.check(claimed, session_idle) }
        checked ? keep(checked) : log_refusal(claimed)
        !checked.nil?
      end

      def keep(login)
        @login = login
        stored = session[@scope.field]
        set_session_option(:renew, true) if (login.secrets - Array(stored).flatten).any?
        session[@scope.field] = login.dump unless stored == login.dump
        nil
      end

      def read_cookie
        JSON.parse(cookies.encrypted[@scope.cookie_name] || '[]')
      end

      def write_cookie
        expires = [@login.claims.last.ttl_ms / 1000, session_idle].max.seconds.from_now
        value = JSON.generate(@login.unconfirmed.dump)
        cookies.encrypted[@scope.cookie_name] = @scope.cookie_options.merge(value:, expires:, httponly: true)
        nil
      end

      def delete_cookies
        cookies.delete(@scope.cookie_name, @scope.cookie_options)
        @scope.forget_cookie(@request)
      end

      def require_recent
        return if Time.now.to_i - login.claims.last.authenticated_at <= RECENT_S

        raise ReauthenticationRequiredError, "Confirm the user's password before ending devices."
      end

      def log_refusal(refused)
        subject = "Holdfast refused a login of #{@scope.name} #{refused.user.inspect}"
        return Rails.logger.info("#{subject}: its record was ended or has expired.") if refused.secrets.any?

        Rails.logger.warn("#{subject}: it has no secret, and the user has no transition record. It is older than " \
                          'the gem, or the application logged the user in without calling holdfast_logins.start.')
      end

      # Other scopes keep their logins, and a form that is already open keeps its CSRF token.
      def refuse
        others = Logins.settings.scopes.flat_map(&:session_keys) - @scope.session_keys
        kept = session.to_hash.slice('_csrf_token', *others)
        session.clear
        session.update(kept)
        set_session_option(:renew, true)
        delete_cookies
        @login = nil
      end

      def refuse_running
        @ended = @login
        log_refusal(@ended)
        leave
        raise NotLoggedInError, 'This login has ended.'
      end

      # The rest of the request has no user.
      def leave
        refuse
        @scope.forget_user(@request)
      end

      # After an error, the request has no user, and its session is not saved, even if the application rescues it.
      def failing
        yield
      rescue Error, TypeError => e
        @request.env[FAILURE_KEY] = e
        @login = nil
        session.clear
        set_session_option(:skip, true)
        set_session_option(:renew, false)
        @scope.forget_user(@request)
        raise
      end
    end
  end
end
